package lua

import (
	"bytes"
	"crypto/sha1"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	glua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"
)

// chunkName is what error messages call a script.
const chunkName = "user_script"

// Script is a compiled script. It is immutable and safe for concurrent use.
type Script struct {
	sha      string
	readOnly bool
	proto    *glua.FunctionProto
}

// Call is the input of one run.
type Call struct {
	// App names the application. Two applications never use the same interpreter stack.
	App        string
	Keys, Args [][]byte
	// RESP is the protocol version of the script's reply: 2 or 3.
	RESP int
	// Command runs redis.call and redis.pcall, and may keep args. The reply is in the protocol version resp, may be an error
	// reply, and is read before the next call. An error ends the script, whatever pcall surrounds it.
	Command func(args [][]byte, resp int) (reply []byte, err error)
	// Clock, if it is not nil, is an unused clock through which the caller can pause or kill the run.
	Clock *Clock
	// Log receives redis.log, with a level from 0 (debug) to 3 (warning). It may be nil.
	Log func(level int, text string)
}

// Compile compiles a script. The text of an error is that of an error reply, on one line.
func Compile(source []byte) (*Script, error) {
	s := &Script{sha: sha1Hex(source)}
	body, err := s.readShebang(source)
	if err != nil {
		return nil, errors.New(oneLine("ERR " + err.Error()))
	}
	if s.proto, err = compile(body, s.sha); err != nil {
		return nil, errors.New(oneLine("ERR Error compiling script (new function): " + err.Error()))
	}
	return s, nil
}

// SHA returns the name of the script in EVALSHA.
func (s *Script) SHA() string { return s.sha }

// ReadOnly reports whether the script's shebang has the flag no-writes.
func (s *Script) ReadOnly() bool { return s.readOnly }

// SizeBytes returns the memory that the script takes, which can be a hundred times the size of its source.
func (s *Script) SizeBytes() int { return functionBytes(s.proto) }

// functionBytes returns the memory of a function and those within it. The factors are the sizes of the elements on a 64-bit machine. The
// constants are listed twice, and a local variable is a pointer to a record.
func functionBytes(p *glua.FunctionProto) int {
	size := 256 + 4*cap(p.Code) + 2*16*cap(p.Constants) + 8*cap(p.FunctionPrototypes) + 8*cap(p.DbgSourcePositions) +
		8*cap(p.DbgLocals) + 32*len(p.DbgLocals) + 24*cap(p.DbgCalls) + 16*cap(p.DbgUpvalues)
	addText := func(text string) { size += len(text) + len(text)/8 + 16 } // The allocator rounds sizes up.
	for _, c := range p.Constants {
		text, _ := c.(str)
		addText(string(text))
	}
	for _, local := range p.DbgLocals {
		addText(local.Name)
	}
	for _, call := range p.DbgCalls {
		addText(call.Name)
	}
	for _, name := range p.DbgUpvalues {
		addText(name)
	}
	for _, inner := range p.FunctionPrototypes {
		size += functionBytes(inner)
	}
	return size
}

// Run runs the script and appends its reply to dst. An error in the script is an error reply. The error returned is that of
// c.Command or a [*LimitError]; with it, dst is returned as it was.
func (s *Script) Run(dst []byte, c Call) (reply []byte, err error) {
	m := takeMachine(c)
	defer func() {
		if cause := recover(); cause != nil {
			reply, err = dst, m.abortedBy(cause)
		}
		m.release()
	}()
	return m.run(dst, s), nil
}

// readShebang reads a first line such as "#!lua flags=no-writes" and returns the rest, with its line numbers unchanged.
func (s *Script) readShebang(source []byte) ([]byte, error) {
	if !bytes.HasPrefix(source, []byte("#!")) {
		return source, nil
	}
	end := bytes.IndexByte(source, '\n')
	if end < 0 {
		//lint:ignore ST1005 the text is that of Redis
		return nil, errors.New("Invalid script shebang")
	}
	refuse := func(what, word string) ([]byte, error) { return nil, fmt.Errorf("%s: %.100s", what, word) }
	words := strings.Fields(string(source[:end]))
	if words[0] != "#!lua" {
		return refuse("Unexpected engine in script shebang", words[0])
	}
	for _, option := range words[1:] {
		flags, ok := strings.CutPrefix(option, "flags=")
		if !ok {
			return refuse("Unknown lua shebang option", option)
		}
		if flags == "" {
			continue
		}
		for flag := range strings.SplitSeq(flags, ",") {
			switch flag {
			case "no-writes":
				s.readOnly = true
			case "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys":
			default:
				return refuse("Unexpected flag in script shebang", flag)
			}
		}
	}
	return source[end:], nil
}

func compile(source []byte, sha string) (proto *glua.FunctionProto, err error) {
	if len(source) > sourceBytesMax {
		return nil, fmt.Errorf("the script has %d bytes, and the limit is %d", len(source), sourceBytesMax)
	}
	if len(source) > shortSourceBytes {
		if !takeTurn(timeMax) {
			return nil, errors.New("the node is busy with long scripts; try again")
		}
		defer endTurn()
	}
	defer func() {
		if cause := recover(); cause != nil {
			proto, err = nil, fmt.Errorf("%s: %v", chunkName, cause)
		}
	}()
	chunk, err := parse.Parse(bytes.NewReader(source), chunkName)
	if err != nil {
		return nil, syntaxError(err, source)
	}
	r := rewriter{sha: sha, constants: map[string]bool{}}
	if proto, err = glua.Compile(r.block(chunk), chunkName); err != nil {
		return nil, syntaxError(err, source)
	}
	r.link(proto)
	return proto, nil
}

// syntaxError puts the position first, as Lua does.
func syntaxError(err error, source []byte) error {
	if e, ok := errors.AsType[*parse.Error](err); ok {
		line, token := e.Pos.Line, e.Token
		if line == parse.EOF {
			line, token = 1+bytes.Count(source, []byte("\n")), "<eof>"
		}
		return fmt.Errorf("%s:%d: %s near '%.100s'", chunkName, line, e.Message, token)
	}
	if e, ok := errors.AsType[*glua.CompileError](err); ok {
		return fmt.Errorf("%s:%d: %s", chunkName, e.Line, e.Message)
	}
	return err
}

func sha1Hex(data []byte) string {
	sum := sha1.Sum(data)
	return hex.EncodeToString(sum[:])
}
