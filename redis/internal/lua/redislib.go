package lua

import (
	"strings"

	glua "github.com/yuin/gopher-lua"
)

var redisLibrary = constants(map[string]value{
	"call":         redisCall,
	"pcall":        builtin(func(m *machine, l *thread) int { return m.command(l, false, true) }),
	"error_reply":  builtin(redisErrorReply),
	"status_reply": builtin(redisStatusReply),
	"sha1hex":      builtin(redisSHA1Hex),
	"log":          builtin(redisLog),
	"setresp":      builtin(redisSetRESP),
	// Writes are always replicated, as effects.
	"replicate_commands": builtin(func(_ *machine, l *thread) int { return push(l, glua.LTrue) }),
	"set_repl":           builtin(redisSetRepl),

	"LOG_DEBUG": number(0), "LOG_VERBOSE": number(1), "LOG_NOTICE": number(2), "LOG_WARNING": number(3),
	"REPL_NONE": number(0), "REPL_AOF": number(1), "REPL_SLAVE": number(2), "REPL_REPLICA": number(2), "REPL_ALL": number(3),
	"REDIS_VERSION": str("7.2.0"), "REDIS_VERSION_NUM": number(0x070200), // as in INFO
})

// redisCallUnused takes the place of redisCall in a statement, so that replies which nothing can read take no memory.
var (
	redisCall       = builtin(func(m *machine, l *thread) int { return m.command(l, true, true) })
	redisCallUnused = builtin(func(m *machine, l *thread) int { return m.command(l, true, false) })
)

// command runs a Redis command. An error reply is thrown or returned.
func (m *machine) command(l *thread, throws, isUsed bool) int {
	var result value
	args, refusal := m.commandArgs(l)
	isError := refusal != ""
	if isError {
		result = m.errorTable(refusal)
	} else {
		m.commands++
		if m.commands > commandsMax {
			m.abort(errCommands)
		}
		m.clock.words += len(args)
		reply, err := m.call.Command(args, m.resp)
		if err == nil {
			err = m.clock.Check()
		}
		if err != nil {
			m.abort(err)
		}
		if !isUsed && reply[0] != '-' {
			return 0
		}
		r := replyReader{m, reply}
		result, isError = r.value(0), reply[0] == '-'
	}
	if isError && throws {
		l.Error(result, 0)
	}
	return push(l, result)
}

// commandArgs copies the arguments of a command, or returns the text of an error reply.
func (m *machine) commandArgs(l *thread) (args [][]byte, refusal string) {
	if l.GetTop() == 0 {
		return nil, "ERR Please specify at least one argument for this redis lib call"
	}
	args = make([][]byte, l.GetTop())
	for i := range args {
		var text string
		switch v := l.Get(i + 1).(type) {
		case str:
			text = string(v)
		case number:
			text = formatDigits(float64(v), 17)
		default:
			return nil, "ERR Lua redis lib command arguments must be strings or integers"
		}
		m.allocate(len(text))
		args[i] = []byte(text)
	}
	return args, ""
}

// errorTable returns an error reply as a script sees it. A text of one word gets the code ERR.
func (m *machine) errorTable(text string) *table {
	m.allocate(len(text))
	code, message, found := strings.Cut(text, " ")
	if !found {
		code, message = "ERR", text
	}
	return m.record("err", str(code+" "+strings.Trim(message, "\r\n")))
}

func (m *machine) throwReply(l *thread, text string) { l.Error(m.errorTable(text), 0) }

const wrongArguments = "ERR wrong number or type of arguments"

func redisErrorReply(m *machine, l *thread) int {
	text, ok := l.Get(1).(str)
	if !ok || l.GetTop() != 1 {
		text = wrongArguments
	}
	return push(l, m.errorTable(strings.TrimPrefix(string(text), "-")))
}

func redisStatusReply(m *machine, l *thread) int {
	if l.GetTop() != 1 || l.Get(1).Type() != glua.LTString {
		return push(l, m.errorTable(wrongArguments))
	}
	return push(l, m.record("ok", l.Get(1)))
}

func redisSHA1Hex(m *machine, l *thread) int {
	if l.GetTop() != 1 {
		m.throwReply(l, "ERR wrong number of arguments")
	}
	text, _ := toText(l.Get(1)) // Redis hashes any other value as the empty string
	m.allocate(fieldBytes)
	m.work(len(text) / stepBytes)
	return push(l, str(sha1Hex([]byte(text))))
}

func redisLog(m *machine, l *thread) int {
	if l.GetTop() < 2 {
		m.throwReply(l, "ERR redis.log() requires two arguments or more.")
	}
	level, ok := toNumber(l.Get(1))
	if !ok {
		m.throwReply(l, "ERR First argument must be a number (log level).")
	}
	if toInteger(level) < 0 || level >= 4 {
		m.throwReply(l, "ERR Invalid debug level.")
	}
	m.logLines++
	if m.call.Log == nil || m.logLines > logLinesMax {
		return 0
	}
	var line []byte
	for i := 2; i <= l.GetTop() && len(line) < logBytesMax; i++ {
		if text, ok := toText(l.Get(i)); ok {
			if i > 2 {
				line = append(line, ' ')
			}
			line = append(line, text[:min(len(text), logBytesMax-len(line))]...)
		}
	}
	m.call.Log(int(level), string(line))
	return 0
}

func redisSetRESP(m *machine, l *thread) int {
	if l.GetTop() != 1 {
		m.throwReply(l, "ERR redis.setresp() requires one argument.")
	}
	version, _ := toNumber(l.Get(1))
	if version != 2 && version != 3 {
		m.throwReply(l, "ERR RESP version must be 2 or 3.")
	}
	m.resp = int(version)
	return 0
}

// redisSetRepl checks its argument and changes nothing: all copies of a key are equal.
func redisSetRepl(m *machine, l *thread) int {
	if l.GetTop() != 1 {
		m.throwReply(l, "ERR redis.set_repl() requires one argument.")
	}
	if flags, _ := toNumber(l.Get(1)); toInteger(flags)&^3 != 0 {
		m.throwReply(l, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
	}
	return 0
}
