package main

import "fmt"

// facts are observations about one version, by what was tested.
type facts map[string]string

// add copies other facts, with a prefix that says in which setup they were observed.
func (all facts) add(prefix string, others facts) {
	for asked, result := range others {
		all[prefix+asked] = result
	}
}

// factBreaks lists the facts about the release that are missing or different today.
func factBreaks(was, is facts) []string {
	var breaks []string
	for _, asked := range sorted(was) {
		switch now, ok := is[asked]; {
		case !ok:
			breaks = append(breaks, asked+": gone")
		case now != was[asked]:
			breaks = append(breaks, fmt.Sprintf("%s: was %q, is %q", asked, was[asked], now))
		}
	}
	return breaks
}
