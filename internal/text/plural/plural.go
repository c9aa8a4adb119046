package plural

import (
	"fmt"
	"strings"
)

// Count returns a text such as "1 copy" or "2 copies".
func Count[N int | int64 | uint64](n N, singular string) string {
	if n == 1 {
		return "1 " + singular
	}
	if stem, ok := strings.CutSuffix(singular, "y"); ok && strings.TrimRight(stem, "aeiou") == stem {
		return fmt.Sprintf("%d %sies", n, stem)
	}
	return fmt.Sprintf("%d %ss", n, singular)
}
