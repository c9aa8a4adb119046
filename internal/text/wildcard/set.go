package wildcard

import (
	"iter"
	"slices"
	"strings"
)

// Set finds the patterns that match a channel. Applications make many patterns from one template, such as "user:17:*". Those share one
// automaton, and are told apart by a hash lookup, so the time of a search depends only on the number of templates. The zero value is empty.
type Set struct {
	families []*family
	byShape  map[shape]*family
	cost     int
}

// shape is a pattern without the contents of its literal beginning and end.
type shape struct {
	prefixBytes, suffixBytes int
	middle                   string
}

// family has the patterns of one shape, by their literal beginning and end.
type family struct {
	shape
	compiled *Pattern
	patterns map[[2]string]string
}

// Add adds a pattern. The only error is ErrTooLong.
func (s *Set) Add(pattern string) error {
	if len(pattern) > BytesMax {
		return ErrTooLong
	}
	sh := shapeOf(pattern)
	f := s.byShape[sh]
	if f == nil {
		compiled, err := Compile(sh.middle, false)
		if err != nil {
			return err
		}
		if s.byShape == nil {
			s.byShape = map[shape]*family{}
		}
		f = &family{sh, compiled, map[[2]string]string{}}
		s.families, s.byShape[sh], s.cost = append(s.families, f), f, s.cost+compiled.words
	}
	f.patterns[sh.ends(pattern)] = pattern
	return nil
}

// Remove removes a pattern that the set has.
func (s *Set) Remove(pattern string) {
	f := s.byShape[shapeOf(pattern)]
	delete(f.patterns, f.ends(pattern))
	if len(f.patterns) == 0 {
		delete(s.byShape, f.shape)
		s.families = slices.DeleteFunc(s.families, func(other *family) bool { return other == f })
		s.cost -= f.compiled.words
	}
}

// Cost returns the most steps that a search takes for each byte of the channel. Each shape costs 1 for every 64 bytes of its middle.
func (s *Set) Cost() int { return s.cost }

// Matching returns the patterns that match a channel. As in Redis, only the empty pattern matches the empty channel.
func (s *Set) Matching(channel string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, f := range s.families {
			if len(channel) < f.prefixBytes+f.compiled.size+f.suffixBytes {
				continue
			}
			pattern, found := f.patterns[f.ends(channel)]
			if !found || channel == "" && pattern != "" {
				continue
			}
			middle := channel[f.prefixBytes : len(channel)-f.suffixBytes] // If it is empty, the shape has nothing but stars.
			if (middle == "" || f.compiled.Matches(middle)) && !yield(pattern) {
				return
			}
		}
	}
}

func shapeOf(pattern string) shape {
	from, to := strings.IndexAny(pattern, `*?[\`), len(pattern)
	if from < 0 {
		return shape{prefixBytes: len(pattern)}
	}
	if !strings.ContainsAny(pattern, `[\`) { // Otherwise the end may be part of a set or an escape.
		to = strings.LastIndexAny(pattern, "*?") + 1
	}
	return shape{from, len(pattern) - to, pattern[from:to]}
}

func (s shape) ends(text string) [2]string {
	return [2]string{text[:s.prefixBytes], text[len(text)-s.suffixBytes:]}
}
