package lua

import (
	"iter"
	"math"
	"strings"
)

// structLibrary is Roberto Ierusalimschy's struct, with the sizes and byte order of x86-64.
var structLibrary = constants(map[string]value{
	"pack":   builtin(structPack),
	"unpack": builtin(structUnpack),
	"size":   builtin(structSize),
})

const integerBytesMax = 32

// item is one option of a struct format that stands for data.
type item struct {
	option      byte
	size        int
	alignment   int // a power of two
	isBigEndian bool
}

// padding returns the number of bytes that align an item at an offset.
func (it item) padding(offset int) int {
	if it.size == 0 || it.option == 'c' {
		return 0
	}
	unit := min(it.size, it.alignment)
	return (unit - offset&(unit-1)) & (unit - 1)
}

func (m *machine) items(l *thread) iter.Seq[item] {
	format := m.stringArg(l, 1)
	count := func(otherwise int) int {
		if format == "" || !isDigit(format[0]) {
			return otherwise
		}
		n := 0
		for ; format != "" && isDigit(format[0]); format = format[1:] {
			n = 10*n + int(format[0]-'0')
			if n > stringBytesMax {
				m.fail("integral size overflow")
			}
		}
		return n
	}
	return func(yield func(item) bool) {
		for it := (item{alignment: 1}); format != ""; {
			m.work(1)
			it.option, format = format[0], format[1:]
			switch it.option {
			case ' ':
				continue
			case '<', '>':
				it.isBigEndian = it.option == '>'
				continue
			case '!':
				it.alignment = count(8)
				if it.alignment == 0 || it.alignment&(it.alignment-1) != 0 {
					m.fail("alignment %d is not a power of 2", it.alignment)
				}
				continue
			case 's':
				it.size = 0
			case 'x', 'b', 'B':
				it.size = 1
			case 'h', 'H':
				it.size = 2
			case 'f':
				it.size = 4
			case 'l', 'L', 'T', 'd':
				it.size = 8
			case 'c':
				it.size = count(1)
			case 'i', 'I':
				it.size = count(4)
				if it.size > integerBytesMax {
					m.fail("integral size %d is larger than limit of %d", it.size, integerBytesMax)
				}
			default:
				m.badArgument(l, 1, "invalid format option '"+string([]byte{it.option})+"'")
			}
			if !yield(it) {
				return
			}
		}
	}
}

func structPack(m *machine, l *thread) int {
	b, arg := m.newBuffer(), 1
	for it := range m.items(l) {
		b.addInteger(0, it.padding(b.size), false)
		if it.option == 'x' {
			b.addBytes(0)
			continue
		}
		arg++
		switch it.option {
		case 'f':
			b.addInteger(uint64(math.Float32bits(float32(m.numberArg(l, arg)))), it.size, it.isBigEndian)
		case 'd':
			b.addInteger(math.Float64bits(m.numberArg(l, arg)), it.size, it.isBigEndian)
		case 's':
			b.add(m.stringArg(l, arg), "\x00")
		case 'c':
			text := m.stringArg(l, arg)
			if len(text) < it.size {
				m.badArgument(l, arg+1, "string too short") // Redis blames the next argument
			} else if it.size > 0 {
				text = text[:it.size]
			}
			b.add(text)
		default:
			b.addInteger(toUnsigned(m.numberArg(l, arg)), it.size, it.isBigEndian)
		}
	}
	return push(l, str(b.bytes))
}

func structUnpack(m *machine, l *thread) int {
	items, data, at := m.items(l), m.stringArg(l, 2), m.optionalInt(l, 3, 1)-1
	if at < 0 {
		m.badArgument(l, 3, "offset must be 1 or greater")
	}
	l.SetTop(0)
	for it := range items {
		at += it.padding(at)
		if it.option == 'c' && it.size == 0 { // the previous value is the length
			n, ok := toNumber(l.Get(-1))
			if !ok {
				m.fail("format 'c0' needs a previous size")
			}
			l.Pop(1)
			it.size = int(min(uint64(toInteger(n)), stringBytesMax+1))
		}
		if it.size > len(data)-at {
			m.badArgument(l, 2, "data string too short")
		}
		field := data[at : at+it.size]
		switch it.option {
		case 'x':
		case 'c':
			l.Push(str(field))
		case 's':
			text, _, found := strings.Cut(data[at:], "\x00")
			if !found {
				m.fail("unfinished string in data")
			}
			l.Push(str(text))
			it.size = len(text) + 1
		case 'f':
			l.Push(number(math.Float32frombits(uint32(readInteger(field, it.isBigEndian)))))
		case 'd':
			l.Push(number(math.Float64frombits(readInteger(field, it.isBigEndian))))
		case 'b', 'h', 'i', 'l':
			l.Push(number(signExtend(readInteger(field, it.isBigEndian), it.size)))
		default:
			l.Push(number(readInteger(field, it.isBigEndian)))
		}
		at += it.size
	}
	l.Push(number(at + 1))
	return l.GetTop()
}

func structSize(m *machine, l *thread) int {
	var size int64
	for it := range m.items(l) {
		if it.option == 's' {
			m.badArgument(l, 1, "option 's' has no fixed size")
		} else if it.option == 'c' && it.size == 0 {
			m.badArgument(l, 1, "option 'c0' has no fixed size")
		}
		size += int64(it.padding(int(size)) + it.size)
	}
	return push(l, number(size))
}

// addInteger adds the low bytes of n, and zeros beyond the eighth.
func (b *buffer) addInteger(n uint64, size int, isBigEndian bool) {
	for i := range size {
		if isBigEndian {
			i = size - 1 - i
		}
		b.addBytes(byte(n >> (8 * i)))
	}
}

func readInteger(data string, isBigEndian bool) (n uint64) {
	for i := range len(data) {
		if !isBigEndian {
			i = len(data) - 1 - i
		}
		n = n<<8 | uint64(data[i])
	}
	return n
}

// signExtend reads the low bytes of n as a signed number.
func signExtend(n uint64, size int) int64 {
	unused := 64 - 8*min(size, 8)
	return int64(n<<unused) >> unused
}
