package secret

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/internal/text/usertext"
	"github.com/sessnode/sessnode/wire"
)

// KeyVariable is the environment variable that may hold the key itself. There is no such flag, because other users can read
// the command lines of processes. CredentialName is the name of the key's file in $CREDENTIALS_DIRECTORY, for LoadCredential= of
// systemd.
const (
	KeyVariable    = "SESSNODE_KEY"
	CredentialName = "sessnode-key"
)

// credentialsVariable names the directory of systemd's credentials. The container image sets it too.
const credentialsVariable = "CREDENTIALS_DIRECTORY"

// DefineKeyFile registers -key-file.
func DefineKeyFile(flags *flag.FlagSet, file *string) {
	flags.StringVar(file, "key-file", "", "`FILE` with the key, see 'sessnode keygen'; alternatives are the key itself in "+KeyVariable+", "+
		"or the systemd credential "+CredentialName+" in $CREDENTIALS_DIRECTORY")
}

// DefineAcceptKeys registers -accept-key-files.
func DefineAcceptKeys(flags *flag.FlagSet, files *flagvalue.List) {
	flags.Var(files, "accept-key-files", "`FILES` with additional keys to accept during key rotation, comma-separated")
}

// ReadKey reads the key from the file. If file is "" it reads the environment, then systemd's credentials. Without any of
// them it returns the zero key, which means the development key.
func ReadKey(file string) (wire.Key, error) {
	text := os.Getenv(KeyVariable)
	switch {
	case file == "" && text == "":
		file = credentialFile()
		if file == "" {
			return wire.Key{}, nil
		}
	case file == "":
		key, err := wire.ParseKey(text)
		if err != nil {
			return wire.Key{}, fmt.Errorf("key in %s: %w", KeyVariable, err)
		}
		return key, nil
	case text != "":
		return wire.Key{}, exit.Configf("a key file and %s are both given: choose one", KeyVariable)
	}
	return ReadKeyFile(file)
}

// HasKeyInEnvironment reports whether ReadKey finds a key without being given a file.
func HasKeyInEnvironment() bool { return os.Getenv(KeyVariable) != "" || credentialFile() != "" }

// credentialFile returns the file with the key among systemd's credentials, or "" if there is none.
func credentialFile() string {
	dir := os.Getenv(credentialsVariable)
	file := filepath.Join(dir, CredentialName)
	if _, err := os.Stat(file); dir == "" || errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return file
}

// ReadKeyFile reads the key in a file.
func ReadKeyFile(file string) (wire.Key, error) {
	text, err := ReadFile("key file", file)
	switch {
	case errors.Is(err, fs.ErrNotExist) && isMounted(file):
		return wire.Key{}, exit.Configf("key file %s does not exist: add it to the secret that is mounted there", file)
	case errors.Is(err, fs.ErrNotExist):
		return wire.Key{}, exit.Configf("key file %s does not exist: copy the cluster's key there or, for a new cluster, generate one with "+
			"'sessnode keygen -o %s'", file, usertext.ShellWord(file))
	case err != nil:
		return wire.Key{}, err
	}
	key, err := wire.ParseKey(text)
	if err != nil {
		return wire.Key{}, fmt.Errorf("key file %s: %w", file, err)
	}
	return key, nil
}

// ReadKeys reads the keys in a list of files.
func ReadKeys(files string) ([]wire.Key, error) {
	var keys []wire.Key
	for _, file := range flagvalue.SplitList(files) {
		key, err := ReadKeyFile(file)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// ReadAvailableKeys returns the keys that it can read, and the first problem with the others. A node's settings may still name the file
// of a retired key, which must not stop a command that does not need it.
func ReadAvailableKeys(files []string) (keys []wire.Key, problem error) {
	for _, file := range files {
		key, err := ReadKeyFile(file)
		if err == nil {
			keys = append(keys, key)
		}
		problem = cmp.Or(problem, err)
	}
	return keys, problem
}

// IsKeyError reports whether a peer has a different key or rejected this one.
func IsKeyError(err error) bool {
	return errors.Is(err, wire.ErrKeyMismatch) || errors.Is(err, wire.ErrKeyRefused)
}

// ExplainKey distinguishes a wrong key from a missing one.
func ExplainKey(err error, addr string, key wire.Key, remedy string) error {
	if key.IsZero() {
		return exit.Explain(err, "%s requires a key, and no key was given: name it with -key-file", addr)
	}
	return exit.Explain(err, "%s has a different key: %s", addr, remedy)
}
