package settings

import (
	"os"
	"strings"
	"testing"
)

func TestLocalNode(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct{ file, bind, want, wantProblem string }{
		{file: "", want: ""},
		{file: "bind = '10.0.0.1'", want: "10.0.0.1:7946"},
		{file: "bind = ':7000'", want: "127.0.0.1:7000"},
		{file: "bind = '0.0.0.0'", want: "127.0.0.1:7946"},
		{file: "bind = '[::]:7000'", want: "127.0.0.1:7000"},
		{file: "bind = '10.0.0.1:0'", want: ""},
		{file: "bind = '10.0.0.1'", bind: "7000", want: "127.0.0.1:7000"},
		{file: "node = ['a', 'b']\napp = 'shop'", want: "a:7946,b:7946"},
		{file: "later = 1\nbind = '10.0.0.1'", want: "10.0.0.1:7946", wantProblem: "unknown setting"},
		{file: "bind = 10.0.0.1:7946", wantProblem: "see 'sessnode config check f.toml'"},
	} {
		if err := os.WriteFile("f.toml", []byte(test.file), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("SESSNODE_BIND", test.bind)
		local := readLocal("f.toml")
		if got, _ := local.Node(); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
		if err := local.Problem; (err != nil) != (test.wantProblem != "") || err != nil && !strings.Contains(err.Error(), test.wantProblem) {
			t.Errorf("%+v: problem %v", test, err)
		}
	}
}
