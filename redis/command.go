package redis

import (
	"context"
	"fmt"
)

// command is an entry of the table of commands.
type command struct {
	name string
	// arity is the number of words, the name included; negative: at least so many. It is as COMMAND of Redis has it.
	arity int

	// onKey runs the command on the working copy of its only key. That is the first argument, unless key says otherwise.
	onKey  keyCommand
	key    func(args [][]byte) (key []byte, isOnly bool)
	access access
	// fields returns the fields of a hash that onKey needs. If it is nil, the whole key is loaded.
	fields func(args [][]byte) [][]byte
	// run is for commands that are not just one step. It answers r, or returns an error to answer with.
	run func(ctx context.Context, r *request) error

	atOnce          func(c *conn, r *request) // in place of run: concerns the connection alone
	beforeAuth      bool                      // it can come before AUTH
	notQueued       bool                      // after MULTI it runs at once, or not at all
	whileSubscribed bool                      // in version 2 of the protocol

	index int // in Server.tallies
}

// keyCommand answers r, or returns an error to answer with. It does no I/O, and may be called again with another value.
type keyCommand func(r *request, v *value) error

// commands has every command by its name in lower case.
var commands = map[string]*command{}

func init() {
	for _, list := range [][]command{connectionCommands, stringCommands, hashCommands, keyCommands, scanCommands, scriptCommands, transactionCommands, subscriptionCommands} {
		for i := range list {
			list[i].index = len(commands)
			commands[list[i].name] = &list[i]
		}
	}
}

// commandOf returns a command by its name in any case, or nil.
func commandOf(name []byte) *command {
	var room [16]byte // longer than any name
	if len(name) > len(room) {
		return nil
	}
	lower := room[:copy(room[:], name)]
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return commands[string(lower)]
}

// refusal returns the error with which a command is refused before it runs, or "". The words are those of Redis.
func (c *conn) refusal(args [][]byte, cmd *command) string {
	switch {
	case !c.client.authorized && (cmd == nil || !cmd.beforeAuth):
		return "NOAUTH Authentication required."
	case cmd == nil:
		c.server.unknown(lower(args[0]))
		return unknownCommand(args)
	case cmd.arity >= 0 && len(args) != cmd.arity || len(args) < -cmd.arity:
		return string(wrongArity(cmd.name))
	case len(c.client.channels) > 0 && c.client.resp == 2 && !cmd.whileSubscribed:
		return whileSubscribed(cmd.name)
	}
	return ""
}

// unknownCommand returns the words of Redis, by which some clients find out what a server can do.
func unknownCommand(args [][]byte) string {
	const shown = 128
	text := fmt.Sprintf("ERR unknown command '%.*s', with args beginning with: ", shown, args[0])
	for _, a := range args[1:] {
		if len(text) > 2*shown {
			break
		}
		text += fmt.Sprintf("'%.*s' ", shown, a)
	}
	return text
}
