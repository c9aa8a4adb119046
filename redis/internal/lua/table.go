package lua

import (
	"iter"
	"maps"
	"math"
	"slices"

	glua "github.com/yuin/gopher-lua"
)

// farIndex is the first index that is kept in the hash part of a table. gopher-lua keeps any index up to 67 million in an array,
// so t[6e7] = 1 would take a gigabyte. Its own setting for that is global, and so belongs to the program that imports us.
const farIndex = 8192

// farKey is a number from farIndex up as the key of a table. Scripts never see one.
type farKey float64

func (k farKey) String() string      { return formatNumber(float64(k)) }
func (farKey) Type() glua.LValueType { return glua.LTNumber }

func storedKey(key value) value {
	if n, ok := key.(number); ok && n >= farIndex {
		return farKey(n)
	}
	return key
}

// readOnly is the metatable that marks a table as read-only. Scripts never see it.
var readOnly = &table{Metatable: glua.LNil}

// constants returns a read-only table, which all machines may share.
func constants(fields map[string]value) *table {
	t := &table{Metatable: readOnly}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		t.RawSetString(name, fields[name])
	}
	return t
}

func (m *machine) checkWritable(t *table) {
	if t.Metatable == value(readOnly) || t == m.globals {
		refuseWrite(m, nil)
	}
}

func refuseWrite(m *machine, _ *thread) int {
	m.fail("Attempt to modify a readonly table")
	return 0
}

// newTable returns a table with room for some elements.
func (m *machine) newTable(elements int) *table {
	m.allocate(tableBytes)
	// Without capacities gopher-lua would make room for 32 of each kind. The method does not use its receiver.
	return (*thread).CreateTable(nil, min(max(elements, 1), farIndex), 1)
}

// record returns a table with one field.
func (m *machine) record(name string, v value) *table {
	t := m.newTable(0)
	m.rawSet(t, str(name), v)
	return t
}

func element(t *table, i int) value {
	if i > 0 && i < farIndex {
		return t.RawGetInt(i)
	}
	return rawGet(t, number(i))
}

func rawGet(t *table, key value) value { return t.RawGet(storedKey(key)) }

func (m *machine) rawSet(t *table, key, v value) {
	m.checkWritable(t)
	n, isNumber := key.(number)
	if key == glua.LNil {
		m.fail("table index is nil")
	} else if isNumber && math.IsNaN(float64(n)) {
		m.fail("table index is NaN")
	}
	key = storedKey(key)
	switch i := int(n); {
	case t.RawGet(key) != glua.LNil:
		m.work(1)
	case v == glua.LNil:
		m.work(1)
		return
	case !isNumber || n < 1 || n >= farIndex || number(i) != n:
		m.allocate(fieldBytes)
	case i == 1 || t.RawGetInt(i-1) != glua.LNil:
		m.allocate(elementBytes)
	default:
		m.allocate(elementBytes * max(1, i-t.Len()))
	}
	t.RawSet(key, v)
}

// length returns an index whose element is the last of a sequence, as the operator # does.
func length(t *table) int {
	low := t.Len()
	if low < farIndex-1 {
		return low
	}
	high := low + 1
	for element(t, high) != glua.LNil && high < math.MaxInt32/2 {
		low, high = high, 2*high
	}
	for high-low > 1 {
		if middle := low + (high-low)/2; element(t, middle) == glua.LNil {
			high = middle
		} else {
			low = middle
		}
	}
	return low
}

// next returns the field after key, or two nils.
func next(t *table, key value) (value, value) {
	key, v := t.Next(storedKey(key))
	if far, ok := key.(farKey); ok {
		return number(far), v
	}
	return key, v
}

// fields yields the elements in order, then the other fields in the order in which they were added.
func (m *meter) fields(t *table) iter.Seq2[value, value] {
	return func(yield func(key, v value) bool) {
		for key, v := next(t, glua.LNil); key != glua.LNil && yield(key, v); key, v = next(t, key) {
			m.work(1)
		}
		m.work(checkSteps) // next may have skipped many deleted fields
	}
}

// metafield returns a field of the metatable of a table, or nil.
func metafield(v value, name string) value {
	if t, ok := v.(*table); ok {
		if meta, ok := t.Metatable.(*table); ok {
			return meta.RawGetString(name)
		}
	}
	return glua.LNil
}

// handlersMax bounds a chain of __index or __newindex tables, as in Lua.
const handlersMax = 100

// get returns object[key].
func (m *machine) get(l *thread, object, key value) value {
	for range handlersMax {
		t, ok := object.(*table)
		if !ok {
			if object.Type() != glua.LTString {
				m.fail("attempt to index a %s value", object.Type())
			}
			return l.GetTable(object, key)
		}
		if v := rawGet(t, key); v != glua.LNil {
			return v
		}
		object = metafield(t, "__index")
		switch object.Type() {
		case glua.LTNil:
			return glua.LNil
		case glua.LTFunction:
			return apply(l, object, t, key)
		}
		m.work(1)
	}
	m.fail("loop in gettable")
	return nil
}

// set does object[key] = v.
func (m *machine) set(l *thread, object, key, v value) {
	for range handlersMax {
		t, ok := object.(*table)
		if !ok {
			m.fail("attempt to index a %s value", object.Type())
		}
		object = metafield(t, "__newindex")
		if object == glua.LNil || rawGet(t, key) != glua.LNil {
			m.rawSet(t, key, v)
			return
		}
		if object.Type() == glua.LTFunction {
			apply(l, object, t, key, v)
			return
		}
		m.work(1)
	}
	m.fail("loop in settable")
}
