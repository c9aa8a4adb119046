package secret

import (
	"net/url"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
)

// PasswordRemedy tells what to do about a password in a setting.
const PasswordRemedy = "remove it, and put it into PGPASSWORD, or into the file that PGPASSFILE names (default ~/.pgpass)"

// CheckFileNames returns an error if a key was given in place of the name of a key file.
func CheckFileNames(keyFile string, accept flagvalue.List) error {
	if IsKey(keyFile) || IsKey(string(accept)) {
		return exit.Configf("a key was given instead of a file name: put the key into a file, and name that file")
	}
	return nil
}

// IsKey reports whether a value, or an element of a list, looks like a key. Users sometimes write the key where its file
// belongs.
func IsKey(value string) bool {
	return slices.ContainsFunc(flagvalue.SplitList(value), func(v string) bool {
		return strings.HasPrefix(v, "sessnode-cluster-") || strings.HasPrefix(v, "sessnode-client-") || strings.HasPrefix(v, "sessnode-app-")
	})
}

// HasPassword reports whether a value is a URL with a password.
func HasPassword(value string) bool {
	if !strings.Contains(value, "://") {
		return false
	}
	u, err := url.Parse(value)
	if err != nil {
		return strings.Contains(value, "@") // the text before it may be a password
	}
	_, has := u.User.Password()
	return has || u.Query().Has("password")
}
