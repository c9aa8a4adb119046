package lua

import (
	"math"
	"math/rand/v2"
)

var mathLibrary = constants(map[string]value{
	"pi": number(math.Pi), "huge": number(math.Inf(1)),

	"abs": unary(math.Abs), "ceil": unary(math.Ceil), "floor": unary(math.Floor), "sqrt": unary(math.Sqrt),
	"exp": unary(math.Exp), "log": unary(math.Log), "log10": unary(log10),
	"sin": unary(math.Sin), "cos": unary(math.Cos), "tan": unary(math.Tan),
	"asin": unary(math.Asin), "acos": unary(math.Acos), "atan": unary(math.Atan),
	"sinh": unary(math.Sinh), "cosh": unary(math.Cosh), "tanh": unary(math.Tanh),
	"deg": unary(func(x float64) float64 { return x / (math.Pi / 180) }),
	"rad": unary(func(x float64) float64 { return x * (math.Pi / 180) }),

	"atan2": binaryFunction(math.Atan2), "fmod": binaryFunction(math.Mod), "mod": binaryFunction(math.Mod), "pow": binaryFunction(math.Pow),
	"min": extreme(func(x, best float64) bool { return x < best }),
	"max": extreme(func(x, best float64) bool { return x > best }),

	"ldexp": builtin(func(m *machine, l *thread) int { return push(l, number(math.Ldexp(m.numberArg(l, 1), m.intArg(l, 2)))) }),
	"frexp": builtin(func(m *machine, l *thread) int {
		fraction, exponent := math.Frexp(m.numberArg(l, 1))
		return push(l, number(fraction), number(exponent))
	}),
	"modf": builtin(func(m *machine, l *thread) int {
		whole, fraction := math.Modf(m.numberArg(l, 1))
		return push(l, number(whole), number(fraction))
	}),
	"random": builtin(mathRandom),
	"randomseed": builtin(func(m *machine, l *thread) int {
		m.seed(uint32(toInteger(m.numberArg(l, 1))))
		return 0
	}),
})

func unary(f func(float64) float64) *function {
	return builtin(func(m *machine, l *thread) int { return push(l, number(f(m.numberArg(l, 1)))) })
}

func binaryFunction(f func(x, y float64) float64) *function {
	return builtin(func(m *machine, l *thread) int { return push(l, number(f(m.numberArg(l, 1), m.numberArg(l, 2)))) })
}

func extreme(beats func(x, best float64) bool) *function {
	return builtin(func(m *machine, l *thread) int {
		best := m.numberArg(l, 1)
		for i := 2; i <= l.GetTop(); i++ {
			if x := m.numberArg(l, i); beats(x, best) {
				best = x
			}
		}
		return push(l, number(best))
	})
}

// log10 is exact for powers of ten, as in C. Go returns 2.9999999999999996 for 1000.
func log10(x float64) float64 {
	y := math.Log10(x)
	if whole := math.Round(y); math.Abs(whole) < 300 && math.Pow10(int(whole)) == x {
		return whole
	}
	return y
}

// seed is POSIX's srand48.
func (m *machine) seed(seed uint32) { m.random, m.isSeeded = uint64(seed)<<16|0x330E, true }

// mathRandom draws from POSIX's lrand48, so a seed gives the numbers that it gives in Redis. Without one, runs differ.
func mathRandom(m *machine, l *thread) int {
	if !m.isSeeded {
		m.seed(rand.Uint32())
	}
	m.random = (m.random*0x5DEECE66D + 0xB) & (1<<48 - 1)
	r := float64(m.random>>17%math.MaxInt32) / math.MaxInt32
	low := 1.0
	switch l.GetTop() {
	case 0:
		return push(l, number(r))
	case 1:
	case 2:
		low = math.Trunc(m.numberArg(l, 1))
	default:
		m.fail("wrong number of arguments")
	}
	high := math.Trunc(m.numberArg(l, l.GetTop()))
	if low > high {
		m.badArgument(l, l.GetTop(), "interval is empty")
	}
	return push(l, number(math.Floor(r*(high-low+1))+low))
}
