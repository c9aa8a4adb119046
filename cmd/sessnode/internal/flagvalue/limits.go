package flagvalue

import (
	"flag"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/text/usertext"
	"github.com/sessnode/sessnode/node"
)

// limits is the value of -limits: NAME=VALUE pairs, with the names in docs/reference/limits.md. The flag may be repeated.
type limits struct{ conf *node.Config }

// Limits returns the value of -limits, which sets fields of conf.
func Limits(conf *node.Config) flag.Value { return limits{conf} }

// limit is one limit, with the field that it sets.
type limit struct {
	name  string
	value flag.Value
}

// all returns every limit that can be set.
func (l limits) all() []limit {
	r, t := &l.conf.Limits, &l.conf.Traffic
	return []limit{
		{"session", (*ByteCount)(&r.SessionBytesMax)}, {"attributes", (*count)(&r.AttrsMax)}, {"name", (*ByteCount)(&r.NameBytesMax)},
		{"lifetime", (*span)(&r.LifetimeMax)}, {"slack", (*span)(&r.AccessSlack)}, {"touch", (*span)(&r.TouchInterval)},
		{"skew", (*span)(&r.ClockSkewMax)}, {"request-age", (*span)(&r.RequestAgeMax)}, {"lock-waiters", (*count)(&r.LockWaitersMax)},
		{"slot-sessions", (*count)(&r.SessionsMax)}, {"slot-requests", (*count)(&r.RequestsMax)},
		{"tail", (*count)(&r.TailMax)}, {"tail-bytes", (*ByteCount)(&r.TailBytesMax)}, {"chunk", (*ByteCount)(&r.ChunkBytes)},
		{"conns", (*count)(&t.ConnsMax)}, {"handshakes", (*count)(&t.HandshakesMax)},
		{"requests", (*count)(&t.RequestsMax)}, {"conn-requests", (*count)(&t.RequestsPerConn)},
	}
}

// Set implements flag.Value.
func (l limits) Set(text string) error {
	if text == None {
		return nil
	}
	for one := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(one, "=")
		name = strings.ToLower(strings.TrimSpace(name))
		var names []string
		var found flag.Value
		for _, k := range l.all() {
			names = append(names, k.name)
			if k.name == name {
				found = k.value
			}
		}
		if found == nil {
			return fmt.Errorf("there is no limit %q: choose from %s, and write it as in lifetime=720h", name, strings.Join(names, ", "))
		}
		if found.String() != "" {
			return fmt.Errorf("limit %s is given twice: keep one", name)
		}
		if err := found.Set(strings.TrimSpace(value)); err != nil {
			return fmt.Errorf("limit %s: %w", name, err)
		}
	}
	return nil
}

// String implements flag.Value. It lists the limits that are set.
func (l limits) String() string {
	if l.conf == nil {
		return ""
	}
	var set []string
	for _, k := range l.all() {
		if text := k.value.String(); text != "" {
			set = append(set, k.name+"="+text)
		}
	}
	return strings.Join(set, ",")
}

// count is the value of a flag that takes a positive number. Zero prints as "".
type count int

// Set implements flag.Value.
func (c *count) Set(text string) error {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return fmt.Errorf("write a number above zero, such as 1000")
	}
	*c = count(n)
	return nil
}

// String implements flag.Value.
func (c *count) String() string {
	if *c == 0 {
		return ""
	}
	return strconv.Itoa(int(*c))
}

// span is the value of a flag that takes a positive time. Zero prints as "".
type span time.Duration

// Set implements flag.Value.
func (s *span) Set(text string) error {
	d, err := usertext.ParseDuration(text)
	if err != nil || d <= 0 {
		return fmt.Errorf("write a duration above zero, such as 500ms or 30d")
	}
	*s = span(d)
	return nil
}

// String implements flag.Value.
func (s *span) String() string {
	if *s == 0 {
		return ""
	}
	return time.Duration(*s).String()
}
