package wholefile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func create(t *testing.T, name string) *File {
	t.Helper()
	f, err := Create(name, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(f.Discard)
	return f
}

func TestAddNamesOnlyAWholeFileAndReplacesNone(t *testing.T) {
	name := filepath.Join(t.TempDir(), "key")
	first, second := create(t, name), create(t, name)
	if err := errors.Join(first.Fill([]byte("first")), second.Fill([]byte("second"))); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(name); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("before Add: got %v, want no file", err)
	}
	if err := first.Add(name); err != nil {
		t.Fatal(err)
	}
	if err := second.Add(name); !errors.Is(err, fs.ErrExist) {
		t.Errorf("the second Add: got %v, want %v", err, fs.ErrExist)
	}
	first.Discard()
	second.Discard()
	if got, err := os.ReadFile(name); err != nil || string(got) != "first" {
		t.Errorf("got %q, %v, want first", got, err)
	}
	if files, err := os.ReadDir(filepath.Dir(name)); err != nil || len(files) != 1 {
		t.Errorf("got %v, %v, want one file", files, err)
	}
}

func TestFillReadsTheFileBack(t *testing.T) {
	f := create(t, filepath.Join(t.TempDir(), "key"))
	if err := os.WriteFile(f.temp.Name(), []byte("something longer"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := f.Fill([]byte("short")); err == nil {
		t.Error("a file with other contents was accepted")
	}
}
