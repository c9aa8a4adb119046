package lua

import (
	"fmt"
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
	timeMax = time.Second
	// memoryMax bounds all that a run allocates, garbage included: Go cannot tell what one goroutine still holds.
	memoryMax = 64 << 20
)

// Each word of a command raises the main limits. So a script can handle many keys, while a loop of few, costly commands still ends early.
const (
	wordTime      = 25 * time.Microsecond
	wordsTimeMax  = 9 * time.Second
	wordBytes     = 1 << 10
	wordsBytesMax = 320 << 20
	// keyBytesPerWord is how much of a key counts as one word; see Clock.AllowFor.
	keyBytesPerWord = 64
)

// Limits of a trial run; see Clock.IsTrial. Allocations count as steps, so trialSteps also bounds the memory, to 640 KB.
const (
	trialSteps = 10_000
	trialTime  = 250 * time.Millisecond
)

// Other limits of a run.
const (
	sharedMax      = 512 << 20 // sharedMax bounds all runs of the process together.
	unsharedBytes  = 256 << 10 // what a run may allocate before it counts towards sharedMax
	stringBytesMax = 16 << 20
	commandsMax    = 1_000_000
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
	// The interpreter first checks the time after firstSteps, so a short script needs no turn. One step can compare two long strings, so
	// checkSteps is small.
	firstSteps = 256
	checkSteps = 16
	stepBytes  = 64 // handling so many bytes counts as a step
)

// LimitError ends a script that passed a limit, or on which the interpreter failed. A script cannot catch it.
type LimitError struct{ text string }

// Error returns the text of an error reply.
func (e *LimitError) Error() string { return e.text }

func limitError(format string, args ...any) *LimitError {
	return &LimitError{"ERR script exceeded " + fmt.Sprintf(format, args...)}
}

var (
	errTime      = limitError("the time limit of %v, or up to %v with many commands", timeMax, timeMax+wordsTimeMax)
	errMemory    = limitError("the memory limit of %d MiB, or up to %d MiB with many commands", memoryMax>>20, (memoryMax+wordsBytesMax)>>20)
	errShared    = limitError("the memory limit of %d MiB for all running scripts; try again", sharedMax>>20)
	errString    = limitError("the memory limit of %d MiB for one string or reply", stringBytesMax>>20)
	errCommands  = limitError("the limit of %d commands", commandsMax)
	errFrames    = limitError("the recursion limit of %d calls", framesMax)
	errProtected = limitError("the recursion limit of %d nested pcalls", protectedMax)
	errRegisters = limitError("the stack limit of %d values", registersMax)
	errNesting   = limitError("the nesting limit of %d levels", nestingMax)
)

// sharedBytes is the sum of meter.shared.
var sharedBytes atomic.Int64

// meter measures the time and memory of one run, and aborts it at a limit.
type meter struct {
	err error // why the run was aborted

	clock *Clock
	steps int // steps counts down to the next reading of the clock.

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
	m.steps -= steps
	if m.steps < 0 {
		m.checkTime()
	}
}

func (m *meter) checkTime() {
	m.clock.steps += checkSteps - m.steps
	m.steps = checkSteps
	if err := m.clock.check(shortTime); err != nil {
		m.abort(err)
	}
}

// allocate counts memory that is about to be allocated.
func (m *meter) allocate(bytes int) {
	if bytes > memoryMax+min(m.clock.words, wordsBytesMax/wordBytes)*wordBytes-m.bytes {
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
	m.clock.LeaveTurn()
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
