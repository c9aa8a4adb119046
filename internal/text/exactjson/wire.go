package exactjson

import (
	"bytes"
	"encoding"
	"encoding/hex"
	"encoding/json"
	"reflect"
	"strings"
	"unicode/utf8"
)

// mark begins a string whose bytes follow in hexadecimal. A valid text that begins with the mark is encoded in the same way.
const mark = "\ufffdhex:"

// MarshalWire is like [json.Marshal], but returns the wire form. It leaves values with a marshaler of their own unchanged.
func MarshalWire(v any) ([]byte, error) {
	document, err := json.Marshal(v)
	if err != nil || !bytes.Contains(document, []byte(`\ufffd`)) && !bytes.Contains(document, []byte(mark)) {
		return document, err
	}
	return json.Marshal(withStrings(reflect.ValueOf(v), encode).Interface())
}

// UnmarshalWire is like [json.Unmarshal] for the wire form.
func UnmarshalWire(document []byte, v any) error {
	if err := json.Unmarshal(document, v); err != nil || !bytes.Contains(document, []byte(mark)) {
		return err
	}
	target := reflect.ValueOf(v).Elem()
	target.Set(withStrings(target, decode))
	return nil
}

func encode(text string) string {
	if utf8.ValidString(text) && !strings.HasPrefix(text, mark) {
		return text
	}
	return mark + hex.EncodeToString([]byte(text))
}

func decode(text string) string {
	if digits, ok := strings.CutPrefix(text, mark); ok {
		if decoded, err := hex.DecodeString(digits); err == nil {
			return string(decoded)
		}
	}
	return text
}

// withStrings returns a copy of v in which each string is converted. It does not modify v, which other goroutines may be reading.
func withStrings(v reflect.Value, convert func(string) string) reflect.Value {
	t := v.Type()
	if t.Kind() != reflect.Interface && (t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]())) {
		return v
	}
	result := reflect.New(t).Elem()
	result.Set(v)
	switch kind := t.Kind(); {
	case v.IsZero():
	case kind == reflect.String:
		result.SetString(convert(v.String()))
	case kind == reflect.Struct:
		convertFields(result, convert)
	case kind == reflect.Interface:
		result.Set(withStrings(v.Elem(), convert))
	case kind == reflect.Pointer:
		result.Set(reflect.New(t.Elem()))
		result.Elem().Set(withStrings(v.Elem(), convert))
	case kind == reflect.Map:
		result.Set(reflect.MakeMapWithSize(t, v.Len()))
		for key, value := range v.Seq2() {
			result.SetMapIndex(withStrings(key, convert), withStrings(value, convert))
		}
	case kind == reflect.Slice || kind == reflect.Array:
		if kind == reflect.Slice {
			result.Set(reflect.MakeSlice(t, v.Len(), v.Len()))
		}
		for i := range v.Len() {
			result.Index(i).Set(withStrings(v.Index(i), convert))
		}
	}
	return result
}

// convertFields converts the fields that encoding/json sees: the exported ones, including those of an embedded struct.
func convertFields(s reflect.Value, convert func(string) string) {
	for i := range s.NumField() {
		if field := s.Field(i); field.CanSet() {
			field.Set(withStrings(field, convert))
		} else if s.Type().Field(i).Anonymous && field.Kind() == reflect.Struct {
			convertFields(field, convert)
		}
	}
}
