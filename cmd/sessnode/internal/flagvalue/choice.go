package flagvalue

import (
	"flag"
	"strings"
)

// choice is the value of a flag that takes one of a few words, in any case. Other text is kept unchanged, for the code that
// uses the flag to validate.
type choice struct {
	value *string
	words []string
}

// Set implements flag.Value.
func (c choice) Set(text string) error {
	*c.value = text
	for _, word := range c.words {
		if strings.EqualFold(word, strings.TrimSpace(text)) {
			*c.value = word
		}
	}
	return nil
}

// String implements flag.Value.
func (c choice) String() string {
	if c.value == nil {
		return ""
	}
	return *c.value
}

// Choices returns the words for completion.
func (c choice) Choices() []string { return c.words }

// DefineChoice registers a flag that takes one of a few words.
func DefineChoice(flags *flag.FlagSet, value *string, name, defaultValue, usage string, words ...string) {
	*value = defaultValue
	flags.Var(choice{value, words}, name, usage)
}

// choices is the value of a flag that takes a [List] of a few words. The code that uses the flag validates them.
type choices struct {
	*List

	words []string
}

// String implements flag.Value.
func (c choices) String() string {
	if c.List == nil {
		return ""
	}
	return c.List.String()
}

// Choices returns the words for completion.
func (c choices) Choices() []string { return c.words }

// DefineChoices registers a flag that takes any number of a few words.
func DefineChoices(flags *flag.FlagSet, value *List, name, usage string, words ...string) {
	flags.Var(choices{value, words}, name, usage)
}
