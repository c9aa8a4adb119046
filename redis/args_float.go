package redis

import (
	"errors"
	"math"
	"math/big"
	"strconv"
	"strings"
)

// Redis reads and prints floating-point numbers with the C library. Scores are doubles. INCRBYFLOAT adds long doubles, which is why
// 0.1 + 0.2 gives 0.3 there.

const errNotFloat replyError = "ERR value is not a valid float"

// The long double of x86, in the terms of big.Float.MantExp, and the longest text that Redis reads as one.
const (
	longDoubleBits     = 64
	longDoubleExpMax   = 16384
	longDoubleExpMin   = -16445
	longDoubleBytesMax = 5*1024 - 1
)

// cNumber is a number in C's strtod syntax.
type cNumber struct {
	text       string  // text is the number in Go syntax.
	double     float64 // double is infinite or zero if the number is out of range.
	isZero     bool
	isInfinite bool
}

// parseCNumber parses a whole word. It rejects NaN.
func parseCNumber(word []byte) (n cNumber, ok bool) {
	n.text = lower(word)
	digits, exponentMark := strings.TrimLeft(n.text, "+-"), "e"
	if strings.HasPrefix(digits, "0x") {
		if exponentMark = "p"; !strings.Contains(digits, "p") {
			n.text += "p0"
		}
	}
	mantissa, _, _ := strings.Cut(digits, exponentMark)
	n.isZero, n.isInfinite = strings.Trim(mantissa, "0x.") == "", strings.HasPrefix(digits, "inf")
	var err error
	n.double, err = strconv.ParseFloat(n.text, 64)
	return n, !errors.Is(err, strconv.ErrSyntax) && !math.IsNaN(n.double) && !strings.Contains(digits, "_")
}

// parseDouble parses a score.
func parseDouble(word []byte) (float64, bool) {
	n, ok := parseCNumber(word)
	return n.double, ok && n.isZero == (n.double == 0) && n.isInfinite == math.IsInf(n.double, 0)
}

// formatDouble prints a score as Redis 7.0 does, with C's %.17g.
func formatDouble(f float64) string {
	switch {
	case math.IsInf(f, 1):
		return "inf"
	case math.IsInf(f, -1):
		return "-inf"
	}
	return strconv.FormatFloat(f, 'g', 17, 64)
}

func parseLongDouble(word []byte) (*big.Float, bool) {
	if len(word) > longDoubleBytesMax {
		return nil, false
	}
	n, ok := parseCNumber(word)
	if !ok {
		return nil, false
	}
	f := new(big.Float).SetPrec(longDoubleBits)
	if n.isZero || n.isInfinite {
		return f.SetFloat64(n.double), true
	}
	if _, _, err := f.Parse(n.text, 0); err != nil || f.IsInf() || f.Sign() == 0 {
		return nil, false
	}
	exp := f.MantExp(nil)
	return f, longDoubleExpMin <= exp && exp <= longDoubleExpMax
}

// addFloatTo is addTo for long doubles. It returns the sum as Redis prints it.
func addFloatTo(text []byte, had bool, by *big.Float, notFloat error) ([]byte, error) {
	const errInfinite replyError = "ERR increment would produce NaN or Infinity"
	if !had {
		text = []byte("0")
	}
	sum, ok := parseLongDouble(text)
	switch {
	case !ok:
		return nil, notFloat
	case sum.IsInf() || by.IsInf() || sum.Add(sum, by).MantExp(nil) > longDoubleExpMax:
		return nil, errInfinite
	}
	printed := strings.TrimSuffix(strings.TrimRight(sum.Text('f', 17), "0"), ".")
	if printed == "-0" {
		printed = "0"
	}
	return []byte(printed), nil
}
