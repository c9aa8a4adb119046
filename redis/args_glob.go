package redis

import "github.com/sessnode/sessnode/internal/text/wildcard"

// glob is a pattern in a command or a rule.
type glob struct{ *wildcard.Pattern }

const patternBytesMax = wildcard.BytesMax

var errPatternTooLong = replyError("ERR " + wildcard.ErrTooLong.Error())

// compileGlob is wildcard.Compile with an error that can be sent to a client.
func compileGlob(pattern string, repeats bool) (*glob, error) {
	p, err := wildcard.Compile(pattern, repeats)
	if err != nil {
		return nil, errPatternTooLong
	}
	return &glob{p}, nil
}

func (g *glob) matches(text string) bool { return g.Matches(text) }

// matches reports whether a text matches a pattern that is used once. One that is too long matches nothing.
func matches(pattern, text string) bool {
	g, err := compileGlob(pattern, false)
	return err == nil && g.matches(text)
}
