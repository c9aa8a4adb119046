//go:build !linux

package quicsock

import "net/netip"

const choosesSource = false

func takeArrival([]byte) netip.Addr { return netip.Addr{} }
