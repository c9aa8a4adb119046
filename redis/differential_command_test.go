package redis

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// dataTemplates are the commands on keys, see generator.fill. Those that create keys stand several times.
var dataTemplates = []string{
	"GET <key>", "GET <key>", "STRLEN <key>", "GETDEL <key>", "GETSET <key> <value>", "GETEX <key> <getex-options>", "GETEX <key> <getex-options>",
	"SET <key> <value>", "SET <key> <int>", "SET <key> <value> <set-options>", "SET <key> <value> <set-options>", "SET <key> <value> <set-options>",
	"SETNX <key> <value>", "SETEX <key> <ex> <value>", "PSETEX <key> <px> <value>", "MGET <keys>", "MSET <key> <value>",
	"MSET <key> <value> <key> <value> <key> <value>", "INCR <key>", "DECR <key>", "INCRBY <key> <int>", "DECRBY <key> <int>",
	"APPEND <key> <value>", "GETRANGE <key> <index> <index>", "GETRANGE <key> <index> <index>", "SETRANGE <key> <offset> <value>",
	"INCRBYFLOAT <key> <float>", "INCRBYFLOAT <key> <float>", "MSETNX <key> <value>", "MSETNX <key> <value> <key> <value>",

	"HSET <key> <pairs>", "HSET <key> <pairs>", "HSET <key> <field> <int>", "HMSET <key> <pairs>", "HSETNX <key> <field> <value>",
	"HINCRBY <key> <field> <int>", "HINCRBY <key> <field> <int>", "HDEL <key> <fields>", "HDEL <key> <fields>", "HGET <key> <field>",
	"HMGET <key> <fields>", "HEXISTS <key> <field>", "HGETALL <key>", "HKEYS <key>", "HVALS <key>", "HLEN <key>",
	"HINCRBYFLOAT <key> <field> <float>", "HINCRBYFLOAT <key> <field> <float>", "HSTRLEN <key> <field>", "HSCAN <key> <cursor> <scan-options>",

	"DEL <key>", "DEL <keys>", "UNLINK <keys>", "EXISTS <keys>", "TOUCH <keys>", "TYPE <key>", "RENAME <key> <key>", "RENAME <key> <key>",
	"RENAMENX <key> <key>",
	"EXPIRE <key> <expire-ex>", "PEXPIRE <key> <expire-px>", "EXPIREAT <key> <expire-exat>", "PEXPIREAT <key> <expire-pxat>",
	"EXPIRETIME <key>", "PEXPIRETIME <key>",
	"PERSIST <key>", "TTL <key>", "PTTL <key>", "KEYS <pattern>", "KEYS <pattern>", "SCAN <cursor> <scan-options>", "DBSIZE",
}

// connectionTemplates are the commands that name no key.
var connectionTemplates = []string{
	"PING", "PING <value>", "ECHO <value>", "SELECT <database>", "SELECT <database>", "AUTH secret", "AUTH <user> secret",
	"HELLO", "HELLO 2", "HELLO 3", "HELLO 3", "HELLO <version> <hello-options>", "HELLO <version> <hello-options>",
	"CLIENT ID", "CLIENT INFO", "CLIENT GETNAME", "CLIENT GETNAME", "CLIENT SETNAME <name>", "CLIENT <unknown>",
	"CONFIG GET <setting>", "CONFIG GET databases APPENDONLY slave-read-onl? nothing", "CONFIG <unknown>",
	"CONFIG SET notify-keyspace-events <events>", "PUBSUB <pubsub>",
	"PUBLISH unheard <value>", // TestDifferentialMessages has those that arrive
	"FLUSHDB <flush-options>", "FLUSHALL <flush-options>",
	"TIME", "ROLE", "WAIT 0 <wait>", "WAIT <unknown> 0", "COMMAND LIST FILTERBY <unknown> x", "COMMAND GETKEYS MSET <key> <value> <key> <value>",
	"COMMAND COUNT", "COMMAND INFO get", "COMMAND DOCS get", "COMMAND <unknown>", "INFO server", "INFO nothing", "<unknown> <value> <key> <value>",
}

// sampleKeys match no default session rule. Some look like sessions, and some match the rules for locks.
var sampleKeys = []string{
	"a", "b", "A", "ab", "key:1", "key:2", "", " ", "\x00", "\x00\x01a", "a\x00b", "\xff\xfe\r\n", "ключ", "*", "[a]", `a\`, "a-", "^", "]",
	"user:1234:cart:5678", "otp:0b9e6c1a-5f0d-4c57-9a3e-7d2f8e41b6c0", "assessment:1", "token:q8Zr3LmX0vBn7TkYw2HdJf5sPa9CeUg1", "sessnode:string",
	"PHPREDIS_SESSION:1_LOCK", "ci_session:1:lock", "_LOCK",
	strings.Repeat("k", 90), strings.Repeat("k", 91), strings.Repeat("k", 128), strings.Repeat("k", 129), strings.Repeat("k", 200) + "1",
	strings.Repeat("k", 200) + "2", strings.Repeat("\x00\xff", 1500), strings.Repeat("k", 150) + ":lock",
}

var sampleFields = []string{
	"f", "g", "F", "field300", "data", "", " ", "\x00", "\xff\r\n", "поле", "sessnode:", "sessnode:string", "sessnode:key", "sessnode:other",
	strings.Repeat("f", 255), strings.Repeat("f", 256), strings.Repeat("f", 257), strings.Repeat("f", 600) + "1", strings.Repeat("f", 600) + "2",
}

// notIntegers are spellings that some parsers take for an integer, and Redis does not.
var notIntegers = []string{
	"+1", "01", "-0", "-01", "00", " 1", "1 ", "", "-", "1.0", "1e3", "0x10", "1_000", "1\x00", "١", "x", "9223372036854775808", "-9223372036854775809",
	"18446744073709551616",
}

var extremeIntegers = []string{"9223372036854775807", "9223372036854775806", "-9223372036854775808", "-9223372036854775807", "4294967296", "-2147483649"}

// samples are the placeholders that stand for one word out of a list.
var samples = map[string][]string{
	"<wait>":     {"0", "1", "1000", "-1", "x", "1.5"},
	"<user>":     {"default", "default", "DEFAULT", "nobody", ""},
	"<name>":     {"me", "you", "", "two words", "line\n", "é", "\x7f", strings.Repeat("n", 300)},
	"<unknown>":  {"NOTHING", "nothing", "", "no\r\nthing", "no\x00thing", "\u212aEYS", strings.Repeat("é", 100)},
	"<events>":   {"Egx", "KEx", "Ee", "", "Ex?", "E x"},
	"<pubsub>":   {"CHANNELS", "NUMSUB", "numsub", "NUMPAT", "nothing"},
	"<setting>":  {"databases", "Save", "appendonl[y]", "DATAB*", "timeout", "nothing", "", `s\ave`},
	"<version>":  {"2", "3", "2", "3", "2", "3", "1", "4", "-3", "+3", "03", "x", "", "9223372036854775808"},
	"<database>": append(append([]string{"0", "0", "0", "0", "0", "1", "15", "16", "-1", "2147483647"}, extremeIntegers[3:]...), notIntegers[:6]...),
	"<cursor>":   {"0", "0", "0", "0", "0", "0", "0", "0", "0", "0", "00", "+0", "-0", "-1", "", " 0", "0 ", "x", "7", "4294967296", "18446744073709551615", "18446744073709551616"},
	"<type>":     {"string", "hash", "set", "zset", "STRING", "Hash", "list", "nothing", ""}, // for "none" Redis 7.0 lists keys that have expired
	"<count>":    {"1", "10", "1000", "1000", "1000000", "0", "-1", "+1", "x", "9223372036854775808"},
}

// optionLists are the placeholders that stand for up to three options, which may repeat and conflict.
var optionLists = map[string][]string{
	"<set-options>":   {"NX", "XX", "GET", "NX", "XX", "GET", "KEEPTTL", "KEEPTTL", "EX <ex>", "PX <px>", "EX <ex>", "PX <px>", "EXAT <exat>", "PXAT <pxat>", "PERSIST", "<unknown>"},
	"<getex-options>": {"EX <ex>", "PX <px>", "EXAT <exat>", "PXAT <pxat>", "EX <ex>", "PX <px>", "EXAT <exat>", "PXAT <pxat>", "PERSIST", "PERSIST", "KEEPTTL", "NX", "GET"},
	"<scan-options>":  {"MATCH <pattern>", "MATCH <pattern>", "MATCH <pattern>", "COUNT <count>", "COUNT <count>", "TYPE <type>", "TYPE <type>", "<unknown> x"},
	"<hello-options>": {"AUTH <user> secret", "SETNAME <name>", "SETNAME <name>", "<unknown>"},
	"<flush-options>": {"SYNC", "ASYNC", "<unknown>"},
	"<conditions>":    {"NX", "XX", "GT", "LT", "NX", "XX", "GT", "LT", "GT", "LT", "<unknown>"},
}

func (g *generator) dataCommand() []string { return g.fill(g.pick(dataTemplates...)) }

func (g *generator) connectionCommand() []string {
	return g.mangle(g.fill(g.pick(connectionTemplates...)))
}

// fill returns the words of a template, with random words in place of each <placeholder>.
func (g *generator) fill(template string) (words []string) {
	for word := range strings.FieldsSeq(template) {
		switch {
		case word[0] != '<':
			words = append(words, word)
		case samples[word] != nil:
			words = append(words, g.pick(samples[word]...))
		case optionLists[word] != nil:
			for range []int{0, 1, 1, 1, 2, 2, 3}[g.random.IntN(7)] {
				option := g.fill(g.pick(optionLists[word]...))
				words = append(append(words, g.anyCase(option[0])), option[1:]...)
			}
		default:
			words = append(words, g.arguments(strings.Trim(word, "<>"))...)
		}
	}
	return words
}

func (g *generator) arguments(kind string) []string {
	several := func(template string) []string { return g.fill(strings.Repeat(template+" ", 1+g.random.IntN(4))) }
	switch kind {
	case "key":
		return []string{g.pick(g.keys...)}
	case "keys":
		return several("<key>")
	case "field":
		return []string{g.pick(g.fields...)}
	case "fields":
		if g.oneIn(12) {
			return g.manyFields(false)
		}
		return several("<field>")
	case "pairs":
		if g.oneIn(15) {
			return g.manyFields(true)
		}
		return several("<field> <value>")
	case "value":
		return []string{g.value()}
	case "int":
		return []string{g.integer()}
	case "pattern":
		return []string{g.pattern()}
	case "ex", "px", "exat", "pxat":
		return []string{g.time(kind, true)}
	case "expire-ex", "expire-px", "expire-exat", "expire-pxat":
		unit := strings.TrimPrefix(kind, "expire-")
		if g.oneIn(2) {
			return []string{g.time(unit, true)}
		}
		return append([]string{g.time(unit, false)}, g.fill("<conditions>")...)
	}
	return g.collectionArguments(kind)
}

func (g *generator) value() string {
	switch g.random.IntN(8) {
	case 0, 1:
		return g.integer()
	case 2:
		return g.token()
	case 3:
		return g.pick("", "", "\x00", "\r\n", "\xff$-1\r\n", strings.Repeat("v", 200), strings.Repeat("é\x00", 7000))
	}
	return fmt.Sprint("v", g.random.IntN(1000))
}

// token returns the value of a lock.
func (g *generator) token() string { return g.pick("token-1", "token-1", "token-2", "other") }

func (g *generator) integer() string {
	switch g.random.IntN(6) {
	case 0:
		return g.pick(notIntegers...)
	case 1:
		return g.pick(extremeIntegers...)
	}
	return strconv.Itoa(g.random.IntN(21) - 10)
}

// timeSpacing keeps the times to live of a sequence apart, and far from now, so that no reply depends on how fast the test runs.
const timeSpacing = 1000 * time.Second

// time returns the argument of EX, PX, EXAT or PXAT. Times beyond the lifetime are all cut to it, so GT and LT must not get them.
func (g *generator) time(unit string, beyondLifetime bool) string {
	if len(g.times) == 0 {
		g.times = g.random.Perm(5000)
	}
	life := time.Duration(1+g.times[0]) * timeSpacing
	g.times = g.times[1:]
	isAbsolute := strings.HasSuffix(unit, "at")
	switch n := g.random.IntN(20); {
	case n == 0:
		return g.pick(notIntegers...)
	case n == 1:
		return g.pick("0", "-1", "-9223372036854775808", "-9223372036854775", "-9223372036854776")
	case n == 2:
		life = -life
	case n == 3 && isAbsolute:
		return "1"
	case n == 4 && beyondLifetime:
		return g.pick("9223372036854775807", "9223372036854776", "9223372036854775", "9223370000000000", "9223372036855", "99999999999999")
	case n == 5 && beyondLifetime:
		life += 365 * 24 * time.Hour
	}
	at := g.now.Add(life)
	if isAbsolute && life > 0 && life < 365*24*time.Hour {
		if !g.lastAt.IsZero() && g.oneIn(3) {
			at = g.lastAt // GT and LT refuse the same time
		}
		g.lastAt = at
	}
	return strconv.FormatInt(map[string]int64{"ex": int64(life / time.Second), "px": life.Milliseconds(), "exat": at.Unix(), "pxat": at.UnixMilli()}[unit], 10)
}

// pattern returns a glob pattern: random pieces, or one of the keys with pieces in place of some bytes.
func (g *generator) pattern() string {
	piece := func() string {
		return g.pick("*", "*", "*", "?", "?", "**", "a", "k", ":", "[a-k]", "[k-a]", "[^a]", "[ab]", "[]", "[^]", "[", "[^", "]", "[a-", "[a-]", "[-a]",
			`\`, `\*`, `\a`, `[\]]`, `[\a-c]`, `[a\`, "[\x00-\x7f]", "[\xfe\xff]", "\x00", "")
	}
	text := ""
	if g.oneIn(2) {
		text = piece()
	} else {
		text = g.pick(g.keys...)
		if len(text) > 20 {
			text = text[:10] + "*" + text[len(text)-2:]
		}
	}
	for range g.random.IntN(3) {
		at := g.random.IntN(len(text) + 1)
		text = text[:at] + piece() + text[min(len(text), at+g.random.IntN(3)):]
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f }) {
		return strings.ReplaceAll(text, "-", "") // in Redis a range that crosses 0x80 depends on whether the C compiler's char is signed
	}
	return text
}
