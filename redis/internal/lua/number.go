package lua

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// spaces are the characters of C's isspace.
const spaces = " \t\n\v\f\r"

// parseNumber reads a number as Lua does, with C's strtod.
func parseNumber(text string) (float64, bool) {
	text = strings.Trim(text, spaces)
	if strings.Contains(text, "_") {
		return 0, false
	}
	if strings.ContainsAny(text, "xX") && !strings.ContainsAny(text, "pP") {
		text += "p0" // Go requires the exponent
	}
	n, err := strconv.ParseFloat(text, 64)
	return n, err == nil || errors.Is(err, strconv.ErrRange)
}

func toNumber(v value) (float64, bool) {
	switch v := v.(type) {
	case number:
		return float64(v), true
	case str:
		return parseNumber(string(v))
	}
	return 0, false
}

// toInteger truncates as C does on x86-64, where Go's result depends on the CPU.
func toInteger(n float64) int64 {
	if n >= -(1<<63) && n < 1<<63 {
		return int64(n)
	}
	return math.MinInt64
}

func toUnsigned(n float64) uint64 {
	if n >= 1<<63 && n < 1<<64 {
		return uint64(n)
	}
	return uint64(toInteger(n))
}

// formatNumber writes a number as Lua does.
func formatNumber(n float64) string { return formatDigits(n, 14) }

// formatDigits is C's %.*g.
func formatDigits(n float64, digits int) string {
	switch {
	case math.IsNaN(n):
		return "nan"
	case math.IsInf(n, 1):
		return "inf"
	case math.IsInf(n, -1):
		return "-inf"
	case n != 0 && n == math.Trunc(n) && math.Abs(n) < 1e14:
		return strconv.FormatInt(int64(n), 10)
	}
	return strconv.FormatFloat(n, 'g', digits, 64)
}

func isText(v value) bool {
	switch v.(type) {
	case str, number:
		return true
	}
	return false
}

// toText returns a string, or a number as a string.
func toText(v value) (string, bool) {
	switch v := v.(type) {
	case str:
		return string(v), true
	case number:
		return formatNumber(float64(v)), true
	}
	return "", false
}
