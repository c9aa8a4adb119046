package lua

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"time"
)

// Limits of compilation.
const (
	sourceBytesMax   = 256 << 10
	shortSourceBytes = 2 << 10 // a longer source is compiled in a turn
	syntaxDepthMax   = 1000
	functionsMax     = 1000
	// compileWorkMax bounds the parts of gopher-lua's compiler that take quadratic time; see rewriter.enter.
	compileWorkMax = 20_000_000
)

// The main limits of a run. Only tests change them.
var (
	timeMax = time.Second // without the time in commands
	// memoryMax bounds all that a run allocates, garbage included: Go cannot tell what one goroutine still holds.
	memoryMax = 64 << 20
)

// Other limits of a run.
const (
	sharedMax      = 256 << 20 // all runs of the process together
	unsharedBytes  = 256 << 10 // what a run may allocate before it counts towards sharedMax
	stringBytesMax = 16 << 20
	commandsMax    = 100_000
	logLinesMax    = 100 // further lines are dropped
	logBytesMax    = 4 << 10
	// framesMax and protectedMax together bound the Go stack, which grows with each call from Go to Lua.
	framesMax    = 1000
	protectedMax = 32
	registersMax = 1 << 16
	resultsMax   = 8000 // resultsMax limits the results of one library function, as in Lua.
	nestingMax   = 1000 // nestingMax limits the depth of a reply, a JSON or MessagePack text, or a pattern.
)

// Estimates of what gopher-lua allocates, in bytes.
const (
	tableBytes   = 512
	elementBytes = 32
	fieldBytes   = 160
	closureBytes = 96
	upvalueBytes = 64
	stackBytes   = 1 << 20 // what a thread may grow to; counted from the third on
)

const (
	// A run reads the clock first after firstSteps, so a short script never does. One step can compare two long strings, so
	// checkSteps is small.
	firstSteps = 256
	checkSteps = 16
	stepBytes  = 64 // handling so many bytes counts as a step
	// A run that has taken more than shortTime continues in turns of turnTime. Both are short: a burst of new scripts takes
	// shortTime each from the heartbeats, and a long script waits for the others' turns after each of its commands.
	shortTime = 50 * time.Microsecond
	turnTime  = 200 * time.Microsecond
)

// LimitError ends a script that passed a limit, or on which the interpreter failed. A script cannot catch it.
type LimitError struct{ text string }

// Error returns the text of an error reply.
func (e *LimitError) Error() string { return e.text }

func limitError(format string, args ...any) *LimitError {
	return &LimitError{"ERR script exceeded " + fmt.Sprintf(format, args...)}
}

var (
	errTime      = limitError("the time limit of %v", timeMax)
	errMemory    = limitError("the memory limit of %d MiB", memoryMax>>20)
	errShared    = limitError("the memory limit of %d MiB for all running scripts; try again", sharedMax>>20)
	errString    = limitError("the memory limit of %d MiB for one string or reply", stringBytesMax>>20)
	errCommands  = limitError("the limit of %d commands", commandsMax)
	errFrames    = limitError("the recursion limit of %d calls", framesMax)
	errProtected = limitError("the recursion limit of %d nested pcalls", protectedMax)
	errRegisters = limitError("the stack limit of %d values", registersMax)
	errNesting   = limitError("the nesting limit of %d levels", nestingMax)
)

var (
	// turns has an element for each long script that is computing. The other CPUs stay free for requests and heartbeats.
	turns = make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))
	// sharedBytes is the sum of meter.shared.
	sharedBytes atomic.Int64
)

func takeTurn(patience time.Duration) bool {
	select {
	case turns <- struct{}{}:
		return true
	default:
	}
	select {
	case turns <- struct{}{}:
		return true
	case <-time.After(patience):
		return false
	}
}

func endTurn() { <-turns }

// meter measures the time and memory of one run, and aborts it at a limit.
type meter struct {
	err error // why the run was aborted

	steps   int           // left until the clock is read
	started time.Time     // zero until it is first read; moved forward by the time spent in commands
	turnEnd time.Duration // since started; zero without a turn

	bytes  int
	shared int // this run's part of sharedBytes
}

// abort ends the run.
func (m *meter) abort(err error) {
	m.err = err
	panic(err)
}

// work counts steps, each about as long as an instruction.
func (m *meter) work(steps int) {
	if m.steps -= steps; m.steps < 0 {
		m.checkTime()
	}
}

// checkTime counts the wait for a turn as the script's time, so that any number of runaway scripts end within timeMax.
func (m *meter) checkTime() {
	m.steps = checkSteps
	if m.started.IsZero() {
		m.started = time.Now()
		return
	}
	used := time.Since(m.started)
	if used > timeMax {
		m.abort(errTime)
	}
	if used < max(shortTime, m.turnEnd) {
		return
	}
	if m.turnEnd != 0 {
		m.leaveTurn()
		runtime.Gosched() // there may be only one CPU
	}
	if !takeTurn(timeMax - used) {
		m.abort(errTime)
	}
	m.turnEnd = time.Since(m.started) + turnTime
}

func (m *meter) leaveTurn() {
	if m.turnEnd != 0 {
		m.turnEnd = 0
		endTurn()
	}
}

// pause stops the clock until resume gets its result. It gives up the turn, because a command may wait for another script.
func (m *meter) pause() (used time.Duration) {
	if m.started.IsZero() {
		return 0
	}
	m.leaveTurn()
	return time.Since(m.started)
}

func (m *meter) resume(used time.Duration) {
	if !m.started.IsZero() {
		m.started = time.Now().Add(-used)
	}
}

// allocate counts memory that is about to be allocated.
func (m *meter) allocate(bytes int) {
	if bytes > memoryMax-m.bytes {
		m.abort(errMemory)
	}
	m.bytes += bytes
	if lack := m.bytes - m.shared - unsharedBytes; lack > 0 {
		lack += unsharedBytes
		m.shared += lack
		if sharedBytes.Add(int64(lack)) > sharedMax {
			m.abort(errShared)
		}
	}
	m.work(1 + bytes/stepBytes)
}

// allocateString counts a string that is about to be made.
func (m *meter) allocateString(bytes int) {
	if bytes > stringBytesMax {
		m.abort(errString)
	}
	m.allocate(bytes)
}

// nest checks the depth of a recursion in Go.
func (m *meter) nest(depth int) {
	if depth > nestingMax {
		m.abort(errNesting)
	}
}

// close returns what the run took from the process.
func (m *meter) close() {
	m.leaveTurn()
	if m.shared != 0 {
		sharedBytes.Add(-int64(m.shared))
	}
}

// buffer builds a string or reply within the limits.
type buffer struct {
	meter *meter
	bytes []byte
	size  int // what was added
}

func (b *buffer) add(parts ...string) {
	for _, s := range parts {
		b.count(len(s))
		b.bytes = append(b.bytes, s...)
	}
}

func (b *buffer) addBytes(p ...byte) {
	b.count(len(p))
	b.bytes = append(b.bytes, p...)
}

func (b *buffer) count(bytes int) {
	if bytes > stringBytesMax-b.size {
		b.meter.abort(errString)
	}
	b.size += bytes
	b.meter.allocate(bytes)
}
