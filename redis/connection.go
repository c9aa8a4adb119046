package redis

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// databases is the number of databases that SELECT knows, as in Redis.
const databases = 16

var connectionCommands = []command{
	{name: "hello", arity: -1, atOnce: hello, beforeAuth: true, whileSubscribed: true, notQueued: true},
	{name: "auth", arity: -2, atOnce: auth, beforeAuth: true, notQueued: true},
	{name: "quit", arity: -1, atOnce: quit, beforeAuth: true, whileSubscribed: true, notQueued: true},
	{name: "ping", arity: -1, atOnce: ping, whileSubscribed: true},
	{name: "echo", arity: 2, atOnce: func(_ *conn, r *request) { r.reply.bulk(r.args[0]) }},
	{name: "select", arity: 2, atOnce: selectDatabase},
	{name: "client", arity: -2, atOnce: clientCommand},
	{name: "command", arity: -1, atOnce: func(_ *conn, r *request) { r.reply.array(0) }}, // redis-cli asks for help texts, and has its own
	{name: "config", arity: -2, atOnce: configCommand},
	{name: "info", arity: -1, run: info},
}

// hello is HELLO [VERSION [AUTH USER PASSWORD] [SETNAME NAME]].
func hello(c *conn, r *request) {
	version, words := c.client.resp, r.args
	if len(words) > 0 {
		n, ok := parseInt(words[0])
		if !ok {
			r.reply.fail("ERR Protocol version is not an integer or out of range")
			return
		}
		if n != 2 && n != 3 {
			r.reply.fail("NOPROTO unsupported protocol version")
			return
		}
		version, words = int(n), words[1:]
	}
	name := c.client.name
	for len(words) > 0 {
		switch option := lower(words[0]); {
		case option == "auth" && len(words) >= 3:
			if refusal := c.logIn(string(words[1]), string(words[2])); refusal != "" {
				r.reply.fail(refusal)
				return
			}
			words = words[3:]
		case option == "setname" && len(words) >= 2:
			name, words = string(words[1]), words[2:]
		default:
			r.reply.fail(fmt.Sprintf("ERR Syntax error in HELLO option '%.128s'", words[0]))
			return
		}
	}
	if !c.client.authorized {
		r.reply.fail("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	c.client.resp, c.client.name, r.reply.resp = version, name, version
	r.reply.pairs(7)
	r.reply.text("server")
	r.reply.text("redis")
	r.reply.text("version")
	r.reply.text(redisVersion)
	r.reply.text("proto")
	r.reply.int(int64(version))
	r.reply.text("id")
	r.reply.int(c.id)
	r.reply.text("mode")
	r.reply.text("standalone")
	r.reply.text("role")
	r.reply.text("master")
	r.reply.text("modules")
	r.reply.array(0)
}

func auth(c *conn, r *request) {
	user, password := "", string(r.args[len(r.args)-1])
	if len(r.args) > 2 {
		r.reply.fail(string(errSyntax))
		return
	}
	if len(r.args) == 2 {
		user = string(r.args[0])
	}
	if refusal := c.logIn(user, password); refusal != "" {
		r.reply.fail(refusal)
		return
	}
	r.reply.ok()
}

func quit(c *conn, r *request) {
	c.client.quit = true
	r.reply.ok()
}

func ping(c *conn, r *request) {
	switch {
	case len(r.args) > 1:
		r.reply.fail("ERR wrong number of arguments for 'ping' command")
	case len(c.client.channels) > 0 && r.reply.resp == 2:
		r.reply.texts([]string{"pong", string(bytes.Join(r.args, nil))})
	case len(r.args) == 1:
		r.reply.bulk(r.args[0])
	default:
		r.reply.simple("PONG")
	}
}

func selectDatabase(c *conn, r *request) {
	n, ok := parseInt(r.args[0])
	switch {
	case !ok:
		r.reply.fail(string(errNotInt))
	case n < 0 || n >= databases:
		r.reply.fail("ERR DB index is out of range")
	default:
		c.client.database = int(n)
		r.reply.ok()
	}
}

// nameMax bounds what a client says about itself, in bytes.
const nameMax = 256

func clientCommand(c *conn, r *request) {
	words := r.args[1:]
	switch sub := lower(r.args[0]); {
	case sub == "id" && len(words) == 0:
		r.reply.int(c.id)
	case sub == "getname" && len(words) == 0:
		r.reply.valueOrNull([]byte(c.client.name), c.client.name != "")
	case sub == "setname" && len(words) == 1:
		if len(words[0]) > nameMax || strings.ContainsFunc(string(words[0]), func(r rune) bool { return r <= ' ' || r > '~' }) {
			r.reply.fail("ERR Client names cannot contain spaces, newlines or special characters.")
			return
		}
		c.client.name = string(words[0])
		r.reply.ok()
	case sub == "setinfo" && len(words) == 2:
		if lower(words[0]) == "lib-name" {
			c.client.library = string(words[1][:min(len(words[1]), nameMax)])
		}
		r.reply.ok()
	case sub == "info" && len(words) == 0:
		r.reply.text(fmt.Sprintf("id=%d addr=%s name=%s db=%d resp=%d lib-name=%s\n", c.id, c.socket.RemoteAddr(), c.client.name,
			c.client.database, c.client.resp, c.client.library))
	default:
		c.server.unknown("client " + sub)
		r.reply.fail(fmt.Sprintf("ERR unknown subcommand '%.128s'. Try CLIENT HELP.", r.args[0]))
	}
}

// configCommand is CONFIG GET, for clients that ask it when they connect.
func configCommand(c *conn, r *request) {
	if sub := lower(r.args[0]); sub != "get" || len(r.args) < 2 {
		c.server.unknown("config " + sub)
		r.reply.fail(fmt.Sprintf("ERR unknown subcommand or wrong number of arguments for '%.128s'. Try CONFIG HELP.", r.args[0]))
		return
	}
	var found []string
	for _, setting := range [][2]string{
		{"appendonly", "no"}, {"databases", strconv.Itoa(databases)}, {"save", ""}, {"slave-read-only", "yes"}, {"timeout", "0"},
	} {
		if slices.ContainsFunc(r.args[1:], func(pattern []byte) bool { return matches(lower(pattern), setting[0]) }) {
			found = append(found, setting[:]...)
		}
	}
	r.reply.pairs(len(found) / 2)
	for _, text := range found {
		r.reply.text(text)
	}
}
