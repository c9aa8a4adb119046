package flagvalue

import (
	"flag"
	"slices"
	"strings"
	"unicode"
)

// SplitList splits a list at commas, semicolons and white space, and drops empty elements.
func SplitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}

// List is the value of a flag that takes several files or words. A repeated flag adds what the list lacks, and the empty text, which stands
// for none, clears it.
type List string

// Set implements flag.Value.
func (l *List) Set(text string) error {
	before, added := SplitList(string(*l)), SplitList(text)
	if len(added) == 0 {
		before = nil
	}
	added = slices.DeleteFunc(added, func(item string) bool { return slices.Contains(before, item) })
	*l = List(strings.Join(append(before, added...), ","))
	return nil
}

// String implements flag.Value.
func (l *List) String() string { return string(*l) }

// IsList marks a flag that may be an array in a settings file.
func (l *List) IsList() {}

// IsList reports whether a setting may be an array.
func IsList(f *flag.Flag) bool {
	_, list := f.Value.(interface{ IsList() })
	return list
}
