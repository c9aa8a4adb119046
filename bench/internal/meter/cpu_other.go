//go:build !linux

package meter

func processSeconds(int) float64 { return 0 }
