package lua

import (
	"fmt"
	"hash/maphash"
	"strconv"
	"strings"
	"sync"
	"time"

	glua "github.com/yuin/gopher-lua"
)

// Short names for gopher-lua's types.
type (
	value    = glua.LValue
	str      = glua.LString
	number   = glua.LNumber
	boolean  = glua.LBool
	table    = glua.LTable
	function = glua.LFunction
	thread   = glua.LState
)

// machine runs one script at a time, for one application.
type machine struct {
	app     string
	globals *table
	// env is the scripts' environment. It is empty, so that each assignment to a global reaches its __newindex.
	env *table
	// threads has one stack for each depth of pcall. An error in gopher-lua detaches all closures of its stack from their
	// variables, also those of the functions that go on.
	threads []*thread

	runState
}

// runState is all that a run changes.
type runState struct {
	meter
	call      Call
	resp      int // resp is the RESP version of the replies to redis.call.
	depth     int // threads in use
	deepest   int // the greatest depth that the meter has counted
	errorLine int // errorLine is the line of the last error, or 0 if that is unknown.
	commands  int
	logLines  int
	random    uint64 // state of math.random
	isSeeded  bool
	joined    *strings.Builder // has the last long result of a concatenation
}

// Idle machines, by a hash of their application.
var (
	pools    [64]sync.Pool
	poolSeed = maphash.MakeSeed()
)

func poolOf(app string) *sync.Pool { return &pools[maphash.String(poolSeed, app)%uint64(len(pools))] }

func takeMachine(c Call) *machine {
	m, _ := poolOf(c.App).Get().(*machine)
	if m == nil || m.app != c.App {
		m = &machine{app: c.App, globals: newGlobals()}
		m.env = &table{Metatable: constants(map[string]value{"__index": m.globals, "__newindex": builtin(refuseWrite)})}
	}
	m.call, m.resp, m.steps = c, 2, firstSteps
	m.clock = c.Clock
	if m.clock == nil {
		m.clock = new(Clock)
	}
	m.clock.started, m.clock.words = time.Now(), len(c.Keys)+len(c.Args)
	return m
}

// release keeps the machine for another run, unless it was aborted: that leaves its stacks in any state. It also drops one that
// has used much memory, to which its stacks may still refer.
func (m *machine) release() {
	m.close()
	if m.err != nil || m.shared != 0 {
		return
	}
	m.runState = runState{}
	m.globals.RawSetString("KEYS", glua.LFalse)
	m.globals.RawSetString("ARGV", glua.LFalse)
	poolOf(m.app).Put(m)
}

func (m *machine) run(dst []byte, s *Script) []byte {
	m.globals.RawSetString("KEYS", m.stringList(m.call.Keys))
	m.globals.RawSetString("ARGV", m.stringList(m.call.Args))
	l := m.enter()
	l.Push(&function{Env: m.env, Proto: s.proto})
	w := replyWriter{buffer{meter: &m.meter, bytes: dst}, m.call.RESP == 3, false}
	if thrown := m.protect(l, 1); thrown != nil {
		w.failure(thrown, s.sha, m.errorLine)
	} else {
		w.booleans = m.resp == 3
		w.value(l.Get(1), 0)
	}
	m.leave(l)
	return w.bytes
}

func (m *machine) stringList(items [][]byte) *table {
	t := m.newTable(len(items))
	for i, item := range items {
		m.allocate(len(item))
		m.rawSet(t, number(i+1), str(item))
	}
	return t
}

// enter returns an empty stack for a protected call.
func (m *machine) enter() *thread {
	if m.depth > protectedMax {
		m.abort(errProtected)
	}
	if m.depth > max(m.deepest, 1) {
		m.deepest = m.depth
		m.allocate(stackBytes)
	}
	if m.depth == len(m.threads) {
		l := glua.NewState(glua.Options{
			SkipOpenLibs: true, CallStackSize: framesMax, MinimizeStackMemory: true,
			RegistrySize: 256, RegistryGrowStep: 2048, RegistryMaxSize: registersMax,
		})
		l.SetMetatable(str(""), stringOperators)
		l.SetContext(m)
		m.threads = append(m.threads, l)
	}
	m.depth++
	return m.threads[m.depth-1]
}

func (m *machine) leave(l *thread) {
	l.SetTop(0)
	m.depth--
}

// protect calls the function at the bottom of l with the values above it, and leaves its results there. It returns the error
// that the function threw, or nil.
func (m *machine) protect(l *thread, results int) (thrown value) {
	l.Insert(guard, 1)
	err := l.PCall(l.GetTop()-1, results, nil)
	if m.err != nil {
		m.abort(m.err)
	}
	if err == nil {
		return nil
	}
	thrown = err.(*glua.ApiError).Object
	if text, ok := thrown.(str); ok {
		m.allocate(len(text))
	}
	return thrown
}

var guard = builtin(callGuarded)

// callGuarded calls its first argument. It sees a panic before PCall does, while the Lua stack is intact.
func callGuarded(m *machine, l *thread) int {
	defer func() {
		cause := recover()
		if cause == nil {
			return
		}
		thrown := glua.LNil
		if e, ok := cause.(*glua.ApiError); ok && !isRegistryOverflow(e) {
			thrown, m.errorLine = e.Object, lineAt(l, 0)
		} else {
			m.err = m.abortedBy(cause)
		}
		// Without a trace PCall would build one, with a line for each tail call ever made.
		panic(&glua.ApiError{Object: thrown, StackTrace: "none"})
	}()
	l.Call(l.GetTop()-1, glua.MultRet)
	return l.GetTop()
}

func isRegistryOverflow(e *glua.ApiError) bool {
	text, _ := e.Object.(str)
	return strings.HasSuffix(string(text), " registry overflow")
}

// abortedBy records and returns the error for a panic that is no Lua error.
func (m *machine) abortedBy(cause any) error {
	switch e, _ := cause.(*glua.ApiError); {
	case m.err != nil:
	case cause == "lua callstack overflow":
		m.err = errFrames
	case e != nil && isRegistryOverflow(e):
		m.err = errRegisters
	default:
		m.err = &LimitError{oneLine(fmt.Sprintf("ERR the Lua interpreter failed on this script: %.200v", cause))}
	}
	return m.err
}

// lineAt returns the current line of the first Lua function from a level of the stack outwards, or 0 if there is none.
func lineAt(l *thread, level int) int {
	for ; level <= framesMax; level++ {
		frame, ok := l.GetStack(level)
		if !ok {
			break
		}
		_, _ = l.GetInfo("l", frame, nil) // fails only for an unknown letter
		if frame.CurrentLine > 0 {
			return frame.CurrentLine
		}
	}
	return 0
}

// position returns the prefix of an error message that blames a level of the stack.
func position(l *thread, level int) string {
	if line := lineAt(l, level); line > 0 {
		return chunkName + ":" + strconv.Itoa(line) + ": "
	}
	return ""
}

// fail throws a Lua error from the running library function.
func (m *machine) fail(format string, args ...any) {
	l := m.threads[m.depth-1]
	l.Error(str(position(l, 1)+fmt.Sprintf(format, args...)), 0)
}

// Done makes the machine the context of its threads: gopher-lua calls it before each instruction, and has no other hook.
func (m *machine) Done() <-chan struct{} {
	m.work(1)
	return nil
}

func (m *machine) Deadline() (time.Time, bool) { return time.Time{}, false }
func (m *machine) Err() error                  { return nil }
func (m *machine) Value(any) any               { return nil }
