package libraries

import "strings"

// alphabet is a set of the classes of characters by which the libraries' ids differ. Bit i stands for classes[i].
type alphabet uint8

var classes = [...]string{"0123456789abcdef", "ghijklmnopqrstuv", "wxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "-_"}

const (
	hexDigits   alphabet = 1
	punctuation alphabet = 1 << (len(classes) - 1)
)

// missesMax is how often a class may be expected in some ids without occurring. Chance explains that once in a million times.
const missesMax = 14

// alphabetOf returns the classes that occur in a text. Any other character counts as punctuation, which is the last class.
func alphabetOf(text string) (a alphabet) {
	for i := range len(text) {
		class := 0
		for class < len(classes)-1 && strings.IndexByte(classes[class], text[i]) < 0 {
			class++
		}
		a |= 1 << class
	}
	return a
}

// isRuledOut reports whether so many random characters of the alphabet would have shown a class that has not been seen.
func (a alphabet) isRuledOut(seen alphabet, characters int) bool {
	var size, missing int
	for i, class := range classes {
		if a&(1<<i) != 0 {
			size += len(class)
		}
		if a&^seen&(1<<i) != 0 {
			missing += len(class)
		}
	}
	return characters*missing > missesMax*size
}
