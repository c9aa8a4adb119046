package userpath

import "bytes"

// pickleInstruction describes an opcode of pickle's binary protocols.
type pickleInstruction struct {
	effect pickleEffect
	pops   int8 // pops is the number of values that it takes from the stack, or pickleToMark.
	scalar pickleScalar
	// isMutable means that the value that it pushes may change, so that it matters whether two places have the same one.
	isMutable bool

	// The argument has one of three forms.
	fixedBytes  uint8
	lengthBytes uint8 // lengthBytes is the size of the length that precedes the argument.
	lines       uint8
}

// pickleToMark stands for all values above the last mark.
const pickleToMark = -1

// pickleEffect is what an instruction does after it has popped its values.
type pickleEffect uint8

const (
	pickleUnknown pickleEffect = iota
	pickleFraming
	pickleAdd // pickleAdd changes the value on top of the stack.
	picklePop
	picklePush
	pickleMark
	pickleSetItems
	pickleMemoize
	picklePut
	pickleGet
	pickleStop
)

// pickleScalar says how the argument of an instruction is read as a user.
type pickleScalar uint8

const (
	pickleText pickleScalar = iota + 1
	pickleUnsigned
	pickleSigned
)

const (
	// pickleProto is the opcode with which a pickle of protocol 2 or later begins.
	pickleProto = 0x80
	// pickleFrame announces the length of the following instructions.
	pickleFrame = 0x95
)

// pickleInstructions has the opcodes that Python writes with protocols 2 to 5, apart from those for persistent ids and external buffers.
var pickleInstructions = [256]pickleInstruction{
	pickleProto: {effect: pickleFraming, fixedBytes: 1},
	pickleFrame: {effect: pickleFraming, fixedBytes: 8},
	'.':         {effect: pickleStop},
	'(':         {effect: pickleMark},

	0x8c: {effect: picklePush, scalar: pickleText, lengthBytes: 1},    // SHORT_BINUNICODE
	'X':  {effect: picklePush, scalar: pickleText, lengthBytes: 4},    // BINUNICODE
	0x8d: {effect: picklePush, scalar: pickleText, lengthBytes: 8},    // BINUNICODE8
	'U':  {effect: picklePush, scalar: pickleText, lengthBytes: 1},    // SHORT_BINSTRING
	'T':  {effect: picklePush, scalar: pickleText, lengthBytes: 4},    // BINSTRING
	'K':  {effect: picklePush, scalar: pickleUnsigned, fixedBytes: 1}, // BININT1
	'M':  {effect: picklePush, scalar: pickleUnsigned, fixedBytes: 2}, // BININT2
	'J':  {effect: picklePush, scalar: pickleSigned, fixedBytes: 4},   // BININT
	0x8a: {effect: picklePush, scalar: pickleSigned, lengthBytes: 1},  // LONG1
	0x8b: {effect: picklePush, scalar: pickleSigned, lengthBytes: 4},  // LONG4

	'C':  {effect: picklePush, lengthBytes: 1},                  // SHORT_BINBYTES
	'B':  {effect: picklePush, lengthBytes: 4},                  // BINBYTES
	0x8e: {effect: picklePush, lengthBytes: 8},                  // BINBYTES8
	0x96: {effect: picklePush, lengthBytes: 8, isMutable: true}, // BYTEARRAY8
	'G':  {effect: picklePush, fixedBytes: 8},                   // BINFLOAT
	0x82: {effect: picklePush, fixedBytes: 1},                   // EXT1
	0x83: {effect: picklePush, fixedBytes: 2},                   // EXT2
	0x84: {effect: picklePush, fixedBytes: 4},                   // EXT4
	'c':  {effect: picklePush, lines: 2},                        // GLOBAL
	'N':  {effect: picklePush},                                  // NONE
	0x88: {effect: picklePush},                                  // NEWTRUE
	0x89: {effect: picklePush},                                  // NEWFALSE
	'}':  {effect: picklePush, isMutable: true},                 // EMPTY_DICT
	']':  {effect: picklePush, isMutable: true},                 // EMPTY_LIST
	')':  {effect: picklePush},                                  // EMPTY_TUPLE
	0x8f: {effect: picklePush, isMutable: true},                 // EMPTY_SET

	0x85: {effect: picklePush, pops: 1},                  // TUPLE1
	0x86: {effect: picklePush, pops: 2},                  // TUPLE2
	0x87: {effect: picklePush, pops: 3},                  // TUPLE3
	't':  {effect: picklePush, pops: pickleToMark},       // TUPLE
	0x91: {effect: picklePush, pops: pickleToMark},       // FROZENSET
	0x93: {effect: picklePush, pops: 2},                  // STACK_GLOBAL
	'R':  {effect: picklePush, pops: 2, isMutable: true}, // REDUCE
	0x81: {effect: picklePush, pops: 2, isMutable: true}, // NEWOBJ
	0x92: {effect: picklePush, pops: 3, isMutable: true}, // NEWOBJ_EX

	's':  {effect: pickleSetItems, pops: 2},            // SETITEM
	'u':  {effect: pickleSetItems, pops: pickleToMark}, // SETITEMS
	'a':  {effect: pickleAdd, pops: 1},                 // APPEND
	'e':  {effect: pickleAdd, pops: pickleToMark},      // APPENDS
	0x90: {effect: pickleAdd, pops: pickleToMark},      // ADDITEMS
	'b':  {effect: pickleAdd, pops: 1},                 // BUILD
	'0':  {effect: picklePop, pops: 1},                 // POP
	'1':  {effect: picklePop, pops: pickleToMark},      // POP_MARK

	0x94: {effect: pickleMemoize},
	'q':  {effect: picklePut, fixedBytes: 1}, // BINPUT
	'r':  {effect: picklePut, fixedBytes: 4}, // LONG_BINPUT
	'h':  {effect: pickleGet, fixedBytes: 1}, // BINGET
	'j':  {effect: pickleGet, fixedBytes: 4}, // LONG_BINGET
}

// locateArgument returns where the argument lies, if the opcode ends before the offset at. ok is false if the pickle ends too early.
func (in *pickleInstruction) locateArgument(b []byte, at int) (from, to int, ok bool) {
	from = at + int(in.lengthBytes)
	if from > len(b) {
		return 0, 0, false
	}
	length := uint64(in.fixedBytes)
	if in.lengthBytes > 0 {
		length = littleEndian(b[at:from])
	}
	for range in.lines {
		end := bytes.IndexByte(b[from+int(length):], '\n')
		if end < 0 {
			return 0, 0, false
		}
		length += uint64(end) + 1
	}
	return from, from + int(length), length <= uint64(len(b)-from)
}
