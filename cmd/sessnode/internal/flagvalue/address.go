package flagvalue

import (
	"flag"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/wire"
)

// Address is the value of a flag that takes a node's address.
type Address string

// Set implements flag.Value.
func (a *Address) Set(text string) error {
	*a = Address(hostport.WithPort(text, wire.PortDefault))
	return nil
}

// String implements flag.Value.
func (a *Address) String() string { return string(*a) }

// AddressList is the value of a flag that takes several addresses. It adds up as a [List] does.
type AddressList string

// Set implements flag.Value.
func (l *AddressList) Set(text string) error {
	all := SplitList(text)
	for i, addr := range all {
		all[i] = hostport.WithPort(addr, wire.PortDefault)
	}
	return (*List)(l).Set(strings.Join(all, ","))
}

// String implements flag.Value.
func (l *AddressList) String() string { return string(*l) }

// IsList marks a flag that may be an array in a settings file.
func (l *AddressList) IsList() {}

// DefineAddresses registers a flag for an [AddressList]. The first address that is given replaces the default.
func DefineAddresses(flags *flag.FlagSet, list *string, name, usual, usage string) {
	*list = usual
	flags.Var(&addressesOrDefault{list: list}, name, usage)
}

type addressesOrDefault struct {
	AddressList // AddressList has what was given.

	list *string // list has the value in effect.
}

// Set implements flag.Value.
func (a *addressesOrDefault) Set(text string) error {
	err := a.AddressList.Set(text)
	*a.list = string(a.AddressList)
	return err
}

// String implements flag.Value. Package flag also calls it on the zero value.
func (a *addressesOrDefault) String() string {
	if a.list == nil {
		return ""
	}
	return *a.list
}
