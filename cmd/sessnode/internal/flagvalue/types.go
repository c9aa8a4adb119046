package flagvalue

import "flag"

// TypeOf returns a value of the flag's type, or nil if the flag takes text in its own format.
func TypeOf(f *flag.Flag) any {
	switch v := f.Value.(type) {
	case *ByteCount:
		return *v
	case flag.Getter:
		return v.Get()
	}
	return nil
}

// IsToggle reports whether a flag needs no value.
func IsToggle(f *flag.Flag) bool {
	toggle, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && toggle.IsBoolFlag()
}

// FormOf describes the format of a flag's value.
func FormOf(f *flag.Flag) string {
	switch TypeOf(f).(type) {
	case int, uint64:
		return "a whole number, such as " + ExampleNumber(f)
	case float64:
		return "a number, such as 2.5"
	case bool:
		return "true or false"
	}
	return "text"
}

// ExampleNumber returns a valid value of a flag that takes a whole number.
func ExampleNumber(f *flag.Flag) string {
	if f.DefValue == "0" { // which often stands for a computed default
		return "1"
	}
	return f.DefValue
}
