package redis

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// luaScript says in Lua which commands a recognized script runs. The texts of the libraries are theirs, so these stand in for them:
// Redis runs this text, and the nodes take it for the library's.
type luaScript struct {
	standsFor []string // keys of scripts
	text      string
	argv      func(g *generator) []string
}

const luaIsHolder = `local key = KEYS[1]; local mine = redis.call("GET", key) == ARGV[1]; `

var luaScripts = []luaScript{
	{
		[]string{"8495ec8158ab82a537af96feaa2f098671909b2f", "d214d855453090fb73077dd608bef0fdf06d89f0"},
		luaIsHolder + `return mine and redis.call("DEL", key) or 0`,
		func(g *generator) []string { return []string{g.token()} },
	},
	{
		[]string{"69c83c2c72f194f785721733b61d8e231462a0f3", "409f8ac7e94a48cdbc580ae97a2fef60def449e3"},
		luaIsHolder + `return mine and redis.call("PEXPIRE", key, ARGV[2]) or 0`,
		func(g *generator) []string { return []string{g.token(), g.time("px", false)} },
	},
	{
		[]string{"e2fec663793074635604e47026e7592ce9835275"},
		luaIsHolder + `local left = mine and redis.call("PTTL", key) or -1; ` +
			`return left >= 0 and redis.call("PEXPIRE", key, ARGV[3] == "0" and left + ARGV[2] or ARGV[2]) or 0`,
		func(g *generator) []string {
			if g.oneIn(2) {
				return []string{g.token(), "70000", "0"} // no multiple of it is a multiple of timeSpacing within a sequence
			}
			return []string{g.token(), g.time("px", false), "1"}
		},
	},
	{
		[]string{"a9b3a6c5d9e3fed40e2efc9c55553f9edf3e4022"},
		luaIsHolder + `return mine and redis.call("PTTL", key) or -3`,
		func(g *generator) []string { return []string{g.token()} },
	},
	{
		[]string{"492da1978cc398e899decee8cbd0c36bf1488be0"},
		`local key, size = KEYS[1], tonumber(ARGV[2]); local taken = redis.call("SET", key, ARGV[1], "PX", ARGV[3], "NX"); ` +
			`return taken or redis.call("GETRANGE", key, 0, size - 1) == ARGV[1]:sub(1, size) and redis.call("SET", key, ARGV[1], "PX", ARGV[3])`,
		func(g *generator) []string {
			return []string{g.token(), g.pick("1", "5", "7", "22"), g.time("px", false)}
		},
	},
	{
		[]string{"d4a7bf8759427207d64ee3a49d1d1714854a99c4", "21a443fc89c344e6af9548a94d86f3e96d8381db"},
		`local key, life = KEYS[1], ARGV[3]; redis.call("HSET", key, "data", ARGV[4], "absexp", ARGV[1], "sldexp", ARGV[2]); ` +
			`return life == "-1" and 1 or redis.call("EXPIRE", key, life)`,
		func(g *generator) []string {
			life := g.time("ex", false)
			if _, err := strconv.ParseInt(life, 10, 32); err != nil || slices.Contains(notIntegers, life) || g.oneIn(2) {
				life = "-1" // after a bad time Redis keeps the fields, while here a script that fails changes nothing
			}
			return []string{g.value(), g.value(), life, g.value()}
		},
	},
}

// textFor returns the text that stands in for one recognized script.
func (s luaScript) textFor(hash string) string { return s.text + " -- " + hash }

// recognizeLuaScripts makes servers take luaScripts for the scripts that they stand for, until the test ends.
func recognizeLuaScripts(t *testing.T) {
	for _, s := range luaScripts {
		for _, hash := range s.standsFor {
			own := hexSHA1([]byte(strings.ReplaceAll(s.textFor(hash), " ", "")))
			scripts[own] = scripts[hash]
			t.Cleanup(func() { delete(scripts, own) })
		}
	}
}
