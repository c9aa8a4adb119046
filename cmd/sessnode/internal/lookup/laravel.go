package lookup

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/usertext"
)

// laravelCookie is the payload of Illuminate\Encryption\Encrypter. MAC is hexadecimal, and the other fields are Base64.
type laravelCookie struct{ IV, Value, MAC, Tag string }

func parseLaravel(payload []byte) (c laravelCookie, ok bool) {
	return c, json.Unmarshal(payload, &c) == nil && c.IV != "" && c.Value != ""
}

var (
	appKeyLine = regexp.MustCompile(`(?m)^\s*(?:export\s+)?APP_KEY\s*=\s*("[^"]*"|'[^']*'|\S+)`)
	// laravelPlaintext matches the id after the hash of the cookie's name, which releases before 6.18 leave out.
	laravelPlaintext = regexp.MustCompile(`^(?:[0-9a-f]{40}\|)?([A-Za-z0-9]{40})$`)
)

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
			plain := sealed.open(key)
			hasUnopened = hasUnopened || plain == nil
			if m := laravelPlaintext.FindSubmatch(plain); m != nil {
				add(&k.tokens, string(m[1]))
				hasID = true
			}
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
		decoded, _ := decodeBase64(encoded) // a damaged key opens nothing
		return decoded, nil
	}
	return []byte(key), nil
}

// open returns the plaintext, or nil if the key is wrong or the cookie is damaged. A cookie with a tag is in GCM mode, others in CBC mode.
func (c *laravelCookie) open(key []byte) []byte {
	decode := func(text string) []byte {
		b, _ := base64.StdEncoding.DecodeString(text) // what is damaged fails the checks below
		return b
	}
	iv, sealed := decode(c.IV), decode(c.Value)
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil
	}
	if c.Tag != "" {
		gcm, err := cipher.NewGCM(block)
		if err != nil || len(iv) != gcm.NonceSize() {
			return nil
		}
		plain, _ := gcm.Open(nil, iv, append(sealed, decode(c.Tag)...), nil) // nil after an error
		return plain
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(c.IV + c.Value))
	if hex.EncodeToString(mac.Sum(nil)) != c.MAC || len(iv) != aes.BlockSize || len(sealed) == 0 || len(sealed)%aes.BlockSize != 0 {
		return nil
	}
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(sealed, sealed)
	return sealed[:max(0, len(sealed)-int(sealed[len(sealed)-1]))]
}
