//go:build unix

package secret

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestOwnersAndModes(t *testing.T) {
	const service, host = 7946, 1000
	for name, test := range map[string]struct {
		file file
		want string // part of the problem; "" if there is none
	}{
		"own":                   {file{mode: 0o600, owner: service, isReadable: true}, ""},
		"own, for the group":    {file{mode: 0o640, owner: service, isReadable: true}, ": run 'chmod 600 k'"},
		"own, for nobody":       {file{mode: 0o200, owner: service}, ": run 'chmod 600 k'"},
		"root's, for the group": {file{mode: 0o640, isReadable: true}, ""},
		"root's, group writes":  {file{mode: 0o660, isReadable: true}, "'chown 7946 k && chmod 600 k' as root"},
		"root's, for all":       {file{mode: 0o644, isReadable: true}, "'chown 7946 k && chmod 600 k' as root"},
		"root's alone":          {file{mode: 0o600}, "use sudo or, for a service, run 'chown 7946 k'"},
		"Kubernetes":            {file{mode: 0o644, isReadable: true, isMounted: true}, ""},
		"Kubernetes, 0400":      {file{mode: 0o400, isMounted: true}, "fsGroup"},
		"Compose":               {file{mode: 0o664, owner: host, isReadable: true, isMounted: true}, ""},
		"Compose, 0600":         {file{mode: 0o600, owner: host, isMounted: true}, "'chmod 644' on the host's file"},
	} {
		test.file.name, test.file.user = "k", service
		if got := test.file.problem(); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func write(t *testing.T, name string, mode fs.FileMode) string {
	t.Helper()
	for _, err := range []error{os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte("text\r\n"), 0o600), os.Chmod(name, mode)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return name
}

func TestMountedSecrets(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv(credentialsVariable, "credentials")
	write(t, "volume/..2026_01_31_10_00_00.1/token", 0o644)
	for link, target := range map[string]string{"volume/..data": "..2026_01_31_10_00_00.1", "volume/token": "..data/token"} {
		if err := os.Symlink(target, link); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]bool{
		"volume/token":                             true,
		write(t, "credentials/token", 0o444):       true,
		write(t, "credentials-old/token", 0o444):   false,
		write(t, "credentials/../token", 0o644):    false,
		write(t, "volume/beside-the-links", 0o644): false,
	} {
		if text, err := ReadFile("token file", name); (err == nil) != want || want && text != "text" {
			t.Errorf("%s: got %q, %v; want accepted: %v", name, text, err, want)
		}
	}
	if !isMounted("/run/secrets/token") {
		t.Error("/run/secrets does not count as mounted")
	}
}

func TestFollowingTheAdviceOnModes(t *testing.T) {
	name := write(t, filepath.Join(t.TempDir(), "Ann's keys (old)", "$token"), 0o644)
	err := CheckFile("token file", name)
	if err == nil {
		t.Fatal("a file that all can read is accepted")
	}
	command := regexp.MustCompile(`run '(.*)'$`).FindStringSubmatch(err.Error())[1]
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
	if err := CheckFile("token file", name); err != nil {
		t.Error(err)
	}
}
