package collection

import (
	"encoding/binary"
	"math"
)

const scoreBytes = 8

// EncodeScore returns the value of a member of a sorted set: an IEEE 754 double, big-endian.
func EncodeScore(score float64) []byte {
	return binary.BigEndian.AppendUint64(nil, math.Float64bits(score))
}

// Score is the inverse of EncodeScore.
func Score(value []byte) float64 {
	if len(value) < scoreBytes {
		return 0 // only a program that commits reserved attributes itself can cause this
	}
	return math.Float64frombits(binary.BigEndian.Uint64(value))
}
