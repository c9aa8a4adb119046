package flagvalue

import (
	"flag"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/sessnode/sessnode/internal/redis/rulereport"
)

// months matches a duration that may be meant as months. Every release has read it as minutes, so it cannot be refused.
var months = regexp.MustCompile(`^[0-9.]+ *M$`)

// WarnOfMonths writes a warning for each duration such as 1M in the value of a flag.
func WarnOfMonths(w io.Writer, f *flag.Flag, text string) {
	for _, item := range rulereport.Items(text) {
		typed := strings.TrimSpace(durationIn(f.Value, item))
		if months.MatchString(typed) {
			fmt.Fprintf(w, "WARNING: %s in -%s means minutes, not months: write 30d for a month, or %s to keep the minutes\n",
				typed, f.Name, strings.ToLower(typed))
		}
	}
}

// durationIn returns the duration in one item of a flag's value, or "" if it has none.
func durationIn(value flag.Value, item string) string {
	name, rest, _ := strings.Cut(item, "=")
	switch value := value.(type) {
	case *duration:
		return item
	case *RedisRules:
		kind, argument, _ := strings.Cut(name, ":")
		if strings.EqualFold(strings.TrimSpace(kind), "lifetime") {
			return argument
		}
	case limits:
		for _, l := range value.all() {
			if _, isTime := l.value.(*span); isTime && strings.EqualFold(l.name, strings.TrimSpace(name)) {
				return rest
			}
		}
	}
	return ""
}
