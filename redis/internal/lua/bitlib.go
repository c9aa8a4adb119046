package lua

import (
	"fmt"
	"math"
	"math/bits"
)

// bitLibrary is Lua BitOp: operations on signed 32-bit integers.
var bitLibrary = constants(map[string]value{
	"tobit":   bitUnary(func(x uint32) uint32 { return x }),
	"bnot":    bitUnary(func(x uint32) uint32 { return ^x }),
	"bswap":   bitUnary(bits.ReverseBytes32),
	"band":    bitFold(func(x, y uint32) uint32 { return x & y }),
	"bor":     bitFold(func(x, y uint32) uint32 { return x | y }),
	"bxor":    bitFold(func(x, y uint32) uint32 { return x ^ y }),
	"lshift":  bitShift(func(x uint32, n int) uint32 { return x << n }),
	"rshift":  bitShift(func(x uint32, n int) uint32 { return x >> n }),
	"arshift": bitShift(func(x uint32, n int) uint32 { return uint32(int32(x) >> n) }),
	"rol":     bitShift(bits.RotateLeft32),
	"ror":     bitShift(func(x uint32, n int) uint32 { return bits.RotateLeft32(x, -n) }),
	"tohex":   builtin(bitToHex),
})

func (m *machine) bitsArg(l *thread, i int) uint32 {
	return uint32(toInteger(math.RoundToEven(m.numberArg(l, i))))
}

func bitUnary(f func(uint32) uint32) *function {
	return builtin(func(m *machine, l *thread) int { return push(l, number(int32(f(m.bitsArg(l, 1))))) })
}

func bitFold(f func(x, y uint32) uint32) *function {
	return builtin(func(m *machine, l *thread) int {
		x := m.bitsArg(l, 1)
		for i := 2; i <= l.GetTop(); i++ {
			x = f(x, m.bitsArg(l, i))
		}
		return push(l, number(int32(x)))
	})
}

func bitShift(f func(x uint32, n int) uint32) *function {
	return builtin(func(m *machine, l *thread) int {
		return push(l, number(int32(f(m.bitsArg(l, 1), int(m.bitsArg(l, 2)&31)))))
	})
}

func bitToHex(m *machine, l *thread) int {
	x, digits, format := m.bitsArg(l, 1), m.optionalInt(l, 2, 8), "%08x"
	if digits < 0 {
		digits, format = -digits, "%08X"
	}
	return push(l, str(fmt.Sprintf(format, x)[8-min(digits, 8):]))
}
