package libraries

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"regexp"
)

// LaravelPayload is the payload of Illuminate\Encryption\Encrypter. MAC is hexadecimal, and the other fields are Base64.
type LaravelPayload struct{ IV, Value, MAC, Tag string }

// laravelPlaintext matches the id after the hash of the cookie's name, which releases before 6.18 leave out.
var laravelPlaintext = regexp.MustCompile(`^(?:[0-9a-f]{40}\|)?([A-Za-z0-9]{40})$`)

// Open decrypts the payload with the application's key. The id is empty if the cookie holds something else.
func (c *LaravelPayload) Open(key []byte) (id string, opened bool) {
	plain := c.decrypt(key)
	if m := laravelPlaintext.FindSubmatch(plain); m != nil {
		return string(m[1]), true
	}
	return "", plain != nil
}

// decrypt returns the plaintext, or nil if the key is wrong or the cookie is damaged. A cookie with a tag is in GCM mode, others in CBC mode.
func (c *LaravelPayload) decrypt(key []byte) []byte {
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
