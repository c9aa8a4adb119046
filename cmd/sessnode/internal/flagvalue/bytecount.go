package flagvalue

import (
	"strconv"

	"github.com/sessnode/sessnode/internal/text/usertext"
)

// ByteCount is the value of a flag that takes a size in bytes: 4096, 64KiB, 1.5GiB or 2GB. Zero prints as "".
type ByteCount int

// byteUnits are the units for printing. GB and the like are accepted but not printed, because some readers take them for
// powers of 1024.
var byteUnits = []struct {
	suffix string
	size   int
}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}

// Set implements flag.Value.
func (b *ByteCount) Set(text string) error {
	n, err := usertext.ParseBytes(text)
	if err == nil {
		*b = ByteCount(n)
	}
	return err
}

// String implements flag.Value.
func (b *ByteCount) String() string {
	if b == nil || *b == 0 {
		return ""
	}
	for _, u := range byteUnits {
		if n := int(*b) / u.size; n*u.size == int(*b) && n < 10_000 {
			return strconv.Itoa(n) + u.suffix
		}
	}
	return strconv.Itoa(int(*b))
}
