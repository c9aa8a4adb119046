package datatype

import (
	"github.com/sessnode/sessnode/internal/text/wildcard"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// ScanFilter has the options MATCH and TYPE of a scan. The zero value matches everything.
type ScanFilter struct {
	Glob *wildcard.Pattern // Glob is nil if any name matches.
	Kind *string           // Kind is nil if any type matches.
}

// ParseOptions parses the options of SCAN, and returns COUNT.
func (f *ScanFilter) ParseOptions(options [][]byte) (count int64, err error) {
	for ; len(options) > 0 && err == nil; options = options[2:] {
		if len(options) == 1 {
			return 0, protocol.ErrSyntax
		}
		switch argument := options[1]; protocol.Lower(options[0]) {
		case "match":
			f.Glob, err = protocol.CompileGlob(string(argument), false)
		case "type":
			f.Kind = new(protocol.Lower(argument))
		case "count":
			var ok bool
			if count, ok = protocol.ParseInt(argument); !ok {
				err = protocol.ErrNotInt
			} else if count < 1 {
				err = protocol.ErrSyntax
			}
		default:
			err = protocol.ErrSyntax
		}
	}
	return count, err
}

// Matches reports whether a name matches the pattern.
func (f *ScanFilter) Matches(key string) bool { return f.Glob == nil || f.Glob.Matches(key) }
