package redis

import (
	"crypto/sha1"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// luaScript does what a script of a lock or session library does.
type luaScript struct {
	text string
	argv func(g *generator) []string
}

const luaIsHolder = `local key = KEYS[1]; local mine = redis.call("GET", key) == ARGV[1]; `

var luaScripts = []luaScript{
	{
		luaIsHolder + `return mine and redis.call("DEL", key) or 0`,
		func(g *generator) []string { return []string{g.token()} },
	},
	{
		luaIsHolder + `return mine and redis.call("PEXPIRE", key, ARGV[2]) or 0`,
		func(g *generator) []string { return []string{g.token(), g.time("px", false)} },
	},
	{
		// Only Redis has times to live beyond the longest lifetime, and Lua would print their sum with an exponent.
		luaIsHolder + `local left = math.min(mine and redis.call("PTTL", key) or -1, 1e9); ` +
			`return left >= 0 and redis.call("PEXPIRE", key, ARGV[3] == "0" and left + ARGV[2] or ARGV[2]) or 0`,
		func(g *generator) []string {
			if g.oneIn(2) {
				return []string{g.token(), "70000", "0"} // no multiple of it is a multiple of timeSpacing within a sequence
			}
			return []string{g.token(), g.time("px", false), "1"}
		},
	},
	{
		luaIsHolder + `return mine and redis.call("PTTL", key) or -3`,
		func(g *generator) []string { return []string{g.token()} },
	},
	{
		`local key, size = KEYS[1], tonumber(ARGV[2]); local taken = redis.call("SET", key, ARGV[1], "PX", ARGV[3], "NX"); ` +
			`return taken or redis.call("GETRANGE", key, 0, size - 1) == ARGV[1]:sub(1, size) and redis.call("SET", key, ARGV[1], "PX", ARGV[3])`,
		func(g *generator) []string {
			return []string{g.token(), g.pick("1", "5", "7", "22"), g.time("px", false)}
		},
	},
	{
		`local key, life = KEYS[1], ARGV[3]; redis.call("HSET", key, "data", ARGV[4], "absexp", ARGV[1], "sldexp", ARGV[2]); ` +
			`return life == "-1" and 1 or redis.call("EXPIRE", key, life)`,
		func(g *generator) []string {
			life := g.time("ex", false)
			if g.oneIn(2) {
				life = "-1"
			}
			return []string{g.value(), g.value(), life, g.value()}
		},
	},
}

// forwardScript runs the command in ARGV[3] and after, through the function ARGV[1] and with the protocol version ARGV[2].
const forwardScript = `redis.setresp(ARGV[2]) return redis[ARGV[1]](unpack(ARGV, 3))`

// forwarded returns the command that a call of forwardScript runs, or nil.
func forwarded(words []string) []string {
	if len(words) < 3 || words[1] != forwardScript {
		return nil
	}
	keys, _ := strconv.Atoi(words[2]) // the generator wrote it
	return words[3+keys+2:]
}

// programs are scripts on two keys, which may be the same. ARGV has a value, a small number and a third key.
var programs = []string{
	`local n = redis.call("INCR", KEYS[1]) if n == 1 then redis.call("SET", KEYS[2], ARGV[1]) end return tostring(n)`,
	`return {redis.call("DECRBY", KEYS[1], ARGV[2]), redis.call("INCRBY", KEYS[2], ARGV[2]), redis.call("MGET", KEYS[1], KEYS[2])}`,
	`local a, b = redis.pcall("GET", KEYS[1]), redis.pcall("GET", KEYS[2]) return {a, b, redis.pcall("MSET", KEYS[1], b, KEYS[2], a)}`,
	`redis.call("SET", KEYS[1], ARGV[1]) redis.call("DEL", KEYS[2]) error("the writes stay")`,
	`redis.call("DEL", KEYS[1]) redis.call("HSET", KEYS[1], "f", ARGV[1]) return redis.call("APPEND", KEYS[2], "x")`,
	`redis.call("SADD", KEYS[1], ARGV[2]) redis.call("RENAME", KEYS[1], ARGV[3]) return redis.call("EXISTS", KEYS[1], KEYS[2], ARGV[3])`,
	`redis.call("ZADD", KEYS[1], ARGV[2] / 3, "m") return {redis.call("ZSCORE", KEYS[1], "m"), redis.call("DEL", KEYS[1], KEYS[2])}`,
	`redis.call("SET", KEYS[1], cjson.encode{ARGV[1], ARGV[2] + 0.5}) return cjson.decode(redis.call("GET", KEYS[1]))`,
	`redis.call("SELECT", 1) return {redis.call("SETNX", KEYS[1], ARGV[1]), redis.call("TYPE", KEYS[2]), redis.call("PING")}`,
	`redis.call("SET", KEYS[1], ARGV[1]) redis.call("PEXPIRE", KEYS[1], -1) return redis.call("EXISTS", KEYS[1], KEYS[2])`,
	`redis.call("SET", KEYS[1], ARGV[1]) redis.call("DEL", KEYS[2]) redis.call("RPUSH", KEYS[2], "x") ` +
		`return {#redis.call("KEYS", "*"), #redis.call("SCAN", 0, "COUNT", 1000000, "TYPE", "string")[2]}`,
	`return {redis.pcall("NOTHING"), redis.pcall("GET"), redis.pcall("MULTI"), redis.pcall("WATCH", KEYS[1]), redis.pcall("EVAL", "return 1", 0)}`,
	"#!lua flags=no-writes\n" + `return {redis.call("TYPE", KEYS[1]), redis.pcall("DEL", KEYS[2])}`,
}

// program returns an EVAL of a data command, or of a script on several keys.
func (g *generator) program() []string {
	if !g.oneIn(3) {
		return g.forward()
	}
	return slices.Concat([]string{g.evalName(), g.pick(programs...), "2"}, g.fill("<key> <key> <value> "+g.pick("1", "7", "-2")+" <key>"))
}

// forward returns an EVAL of a data command.
func (g *generator) forward() []string {
	command := g.mangle(g.fill(g.pick(slices.Concat(dataTemplates, setTemplates, sortedSetTemplates, listTemplates)...)))
	if strings.EqualFold(command[0], "dbsize") { // it needs addCollection
		return g.forward()
	}
	return slices.Concat([]string{g.evalName(), forwardScript, strconv.Itoa(len(g.keys))}, g.keys, []string{g.pick("call", "pcall"), g.pick("2", "3")}, command)
}

func (g *generator) evalName() string {
	return g.pick("EVAL", "EVAL", "EVAL", "EVAL", "EVAL", "EVAL_RO")
}

// addPrograms runs scripts. Those on several keys use an undeclared key too, so they are not pipelined.
func (g *generator) addPrograms() {
	all := g.keys
	if g.oneIn(2) { // a script on one key takes another path
		g.keys = []string{g.pick(all...)}
	}
	for range 1 + g.random.IntN(6) {
		g.addLoose(g.program())
	}
	g.keys = all
}

func hexSHA1(text []byte) string { return fmt.Sprintf("%x", sha1.Sum(text)) }
