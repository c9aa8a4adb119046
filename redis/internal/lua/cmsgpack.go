package lua

import (
	"math"

	glua "github.com/yuin/gopher-lua"
)

// msgpackLibrary is Redis's cmsgpack: MessagePack without the binary and extension types.
var msgpackLibrary = constants(map[string]value{
	"pack":       builtin(msgpackPack),
	"unpack":     builtin(func(m *machine, l *thread) int { return msgpackUnpack(m, l, 0, 0) }),
	"unpack_one": builtin(func(m *machine, l *thread) int { return msgpackUnpack(m, l, 1, m.optionalInt(l, 2, 0)) }),
	"unpack_limit": builtin(func(m *machine, l *thread) int {
		return msgpackUnpack(m, l, m.intArg(l, 2), m.optionalInt(l, 3, 0))
	}),
})

// packedDepthMax is the depth at which cmsgpack writes nil in place of a table.
const packedDepthMax = 16

// Format bytes of MessagePack. The wider forms of a type follow its first.
const (
	mpFixMap   = 0x80
	mpFixArray = 0x90
	mpFixStr   = 0xa0
	mpNil      = 0xc0
	mpFalse    = 0xc2
	mpTrue     = 0xc3
	mpFloat32  = 0xca
	mpFloat64  = 0xcb
	mpUint8    = 0xcc
	mpInt8     = 0xd0
	mpStr8     = 0xd9
	mpArray16  = 0xdc
	mpMap16    = 0xde
	mpNegative = 0xe0
)

func msgpackPack(m *machine, l *thread) int {
	if l.GetTop() == 0 {
		m.badArgument(l, 0, "MessagePack pack needs input.")
	}
	e := msgpackEncoder{m.newBuffer()}
	for i := 1; i <= l.GetTop(); i++ {
		e.value(l.Get(i), 0)
	}
	return push(l, str(e.bytes))
}

type msgpackEncoder struct{ buffer }

// tagged adds a format byte and a big-endian number.
func (e *msgpackEncoder) tagged(format byte, n uint64, size int) {
	e.addBytes(format)
	e.addInteger(n, size, true)
}

// shortest adds n in the first form of a type that holds it. The type's first form has size bytes.
func (e *msgpackEncoder) shortest(format byte, n uint64, size int) {
	for size < 8 && n>>(8*size) != 0 {
		format, size = format+1, 2*size
	}
	e.tagged(format, n, size)
}

func (e *msgpackEncoder) value(v value, depth int) {
	switch v := v.(type) {
	case str:
		if len(v) < 32 {
			e.addBytes(mpFixStr | byte(len(v)))
		} else {
			e.shortest(mpStr8, uint64(len(v)), 1)
		}
		e.add(string(v))
	case number:
		e.number(float64(v))
	case boolean:
		if v {
			e.addBytes(mpTrue)
		} else {
			e.addBytes(mpFalse)
		}
	case *table:
		if depth == packedDepthMax {
			e.addBytes(mpNil)
		} else {
			e.table(v, depth+1)
		}
	default:
		e.addBytes(mpNil)
	}
}

func (e *msgpackEncoder) number(f float64) {
	switch n := toInteger(f); {
	case float64(n) != f && float64(float32(f)) == f:
		e.tagged(mpFloat32, uint64(math.Float32bits(float32(f))), 4)
	case float64(n) != f:
		e.tagged(mpFloat64, math.Float64bits(f), 8)
	case n >= -32 && n < 128:
		e.addBytes(byte(n))
	case n > 0:
		e.shortest(mpUint8, uint64(n), 1)
	default:
		format, size := byte(mpInt8), 1
		for n>>(8*size-1) != -1 {
			format, size = format+1, 2*size
		}
		e.tagged(format, uint64(n), size)
	}
}

func (e *msgpackEncoder) table(t *table, depth int) {
	count, elements := int(e.meter.countFields(t)), 0
	for element(t, elements+1) != glua.LNil {
		elements++
	}
	short, long := byte(mpFixMap), byte(mpMap16)
	if elements == count {
		short, long = mpFixArray, mpArray16
	}
	if count < 16 {
		e.addBytes(short | byte(count))
	} else {
		e.shortest(long, uint64(count), 2)
	}
	if elements == count {
		for i := range count {
			e.value(element(t, i+1), depth)
		}
		return
	}
	for key, v := range e.meter.fields(t) {
		e.value(key, depth)
		e.value(v, depth)
	}
}

// msgpackUnpack returns the next offset, or -1 at the end, and up to limit values. Without limit and offset it returns all values.
func msgpackUnpack(m *machine, l *thread, limit, offset int) int {
	text := m.stringArg(l, 1)
	if offset < 0 || limit < 0 {
		m.fail("Invalid request to unpack with offset of %d and limit of %d.", offset, len(text))
	}
	if offset > len(text) {
		m.fail("Start offset %d greater than input length %d.", offset, len(text))
	}
	d, all := msgpackDecoder{m, text[offset:]}, limit == 0 && offset == 0
	l.SetTop(0)
	for d.rest != "" && (all || l.GetTop() < limit) {
		if l.GetTop() == resultsMax {
			m.fail("stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)")
		}
		l.Push(d.value(0))
	}
	if !all && d.rest == "" {
		l.Insert(number(-1), 1)
	} else if !all {
		l.Insert(number(len(text)-len(d.rest)), 1)
	}
	return l.GetTop()
}

type msgpackDecoder struct {
	m    *machine
	rest string
}

func (d *msgpackDecoder) take(size uint64) (taken string) {
	if size > uint64(len(d.rest)) {
		d.m.fail("Missing bytes in input.")
	}
	taken, d.rest = d.rest[:size], d.rest[size:]
	return taken
}

func (d *msgpackDecoder) unsigned(size uint64) uint64 { return readInteger(d.take(size), true) }

func (d *msgpackDecoder) value(depth int) value {
	d.m.nest(depth)
	d.m.work(1)
	switch f := d.take(1)[0]; {
	case f < mpFixMap || f >= mpNegative:
		return number(int8(f))
	case f < mpFixArray:
		return d.table(uint64(f-mpFixMap), true, depth+1)
	case f < mpFixStr:
		return d.table(uint64(f-mpFixArray), false, depth+1)
	case f < mpNil:
		return str(d.take(uint64(f - mpFixStr)))
	case f == mpNil:
		return glua.LNil
	case f == mpFalse || f == mpTrue:
		return boolean(f == mpTrue)
	case f == mpFloat32:
		return number(math.Float32frombits(uint32(d.unsigned(4))))
	case f == mpFloat64:
		return number(math.Float64frombits(d.unsigned(8)))
	case f-mpUint8 < 4:
		return number(int64(d.unsigned(1 << (f - mpUint8)))) // as in Redis, the top bit of 64 is a sign
	case f-mpInt8 < 4:
		return number(signExtend(d.unsigned(1<<(f-mpInt8)), 1<<(f-mpInt8)))
	case f-mpStr8 < 3:
		return str(d.take(d.unsigned(1 << (f - mpStr8))))
	case f-mpArray16 < 2:
		return d.table(d.unsigned(2<<(f-mpArray16)), false, depth+1)
	case f-mpMap16 < 2:
		return d.table(d.unsigned(2<<(f-mpMap16)), true, depth+1)
	}
	d.m.fail("Bad data format in input.")
	return nil
}

func (d *msgpackDecoder) table(count uint64, hasKeys bool, depth int) value {
	t := d.m.newTable(0)
	for i := range count {
		var key value = number(i + 1)
		if hasKeys {
			key = d.value(depth)
		}
		d.m.rawSet(t, key, d.value(depth))
	}
	return t
}
