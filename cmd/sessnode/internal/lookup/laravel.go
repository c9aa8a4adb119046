package lookup

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/redis/libraries"
	"github.com/sessnode/sessnode/internal/text/usertext"
)

var appKeyLine = regexp.MustCompile(`(?m)^\s*(?:export\s+)?APP_KEY\s*=\s*("[^"]*"|'[^']*'|\S+)`)

// envBytesMax bounds what is read of a .env file.
const envBytesMax = 1 << 20

// decrypt adds the ids in Laravel's cookies, if there are any. envFile has the application's APP_KEY.
func (c *clues) decrypt(envFile string) error {
	if !slices.ContainsFunc(c.cookies, func(k *cookie) bool { return len(k.encrypted) > 0 }) {
		return nil
	}
	if envFile == "" {
		return exit.Usagef("this is a cookie of Laravel, which is encrypted: name the application's .env file with -laravel-env")
	}
	key, err := readAppKey(envFile)
	if err != nil {
		return err
	}
	hasID, hasUnopened := false, false
	for _, k := range c.cookies {
		for _, sealed := range k.encrypted {
			id, opened := sealed.Open(key)
			add(&k.tokens, id)
			hasID = hasID || id != ""
			hasUnopened = hasUnopened || !opened
		}
	}
	switch {
	case !hasID:
		return exit.Configf("the APP_KEY in %s opens no session id in this cookie: name the .env file of the application that set it", envFile)
	case hasUnopened:
		return exit.Configf("the APP_KEY in %s opens only some of Laravel's cookies in this header: name one cookie at a time", envFile)
	}
	return nil
}

func readAppKey(envFile string) ([]byte, error) {
	f, err := os.Open(envFile)
	if err != nil {
		return nil, exit.Configf("-laravel-env: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(usertext.NewReader(io.LimitReader(f, envBytesMax)))
	if err != nil {
		return nil, exit.Configf("-laravel-env: %w", err)
	}
	m := appKeyLine.FindSubmatch(text)
	if m == nil {
		return nil, exit.Configf("-laravel-env: %s has no line APP_KEY=…", envFile)
	}
	key := unquote(string(m[1]))
	if encoded, ok := strings.CutPrefix(key, "base64:"); ok {
		return libraries.DecodeBase64(encoded), nil // a damaged key opens nothing
	}
	return []byte(key), nil
}
