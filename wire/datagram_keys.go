package wire

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
)

// keyLife is how many datagrams share a key. AES-GCM must not encrypt more than 2^28 packets of this size with one (RFC 9001, appendix B).
const keyLife = 1 << 24

// datagramKeys encrypts one direction. Each generation of keyLife datagrams has a key of its own.
type datagramKeys struct {
	secret     []byte
	generation uint64
	aead       cipher.AEAD
}

func newDatagramKeys(secret []byte) (datagramKeys, error) {
	k := datagramKeys{secret: secret}
	var err error
	k.aead, err = k.derive(0)
	return k, err
}

func (k *datagramKeys) derive(generation uint64) (cipher.AEAD, error) {
	key, err := hkdf.Expand(sha256.New, k.secret, fmt.Sprint("datagrams ", generation), 16)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// of returns the key for a datagram.
func (k *datagramKeys) of(number uint64) (cipher.AEAD, error) {
	if generation := number / keyLife; generation != k.generation {
		return k.derive(generation)
	}
	return k.aead, nil
}

// use makes the key of a datagram the current one.
func (k *datagramKeys) use(number uint64, aead cipher.AEAD) {
	k.generation, k.aead = number/keyLife, aead
}
