package main

import (
	"errors"
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// errBreak means that something a release's users rely on has changed without a reason in exceptions.txt.
var errBreak = errors.New("programs, scripts or dashboards made for a release would break: keep what they use, or, where the " +
	"release gave a wrong result, say so in tools/compat/exceptions.txt")

// surface is all that users can rely on in one version.
type surface struct {
	packages map[string]*types.Package
	facts    facts
}

// checkAPI prints the breaks between each release and today.
func checkAPI(v *versions) error {
	allowed, err := v.exceptions()
	if err != nil {
		return err
	}
	surfaces, err := observe(v)
	if err != nil {
		return err
	}
	is := surfaces[v.today]
	var all []string
	broken := false
	for _, release := range v.releases {
		was := surfaces[release]
		for asked := range was.facts {
			if strings.HasPrefix(asked, untried) {
				return fmt.Errorf("%s: %s", release, asked)
			}
		}
		breaks := append(sourceBreaks(was.packages, is.packages), factBreaks(was.facts, is.facts)...)
		slices.Sort(breaks)
		left, _ := allowed.apply(breaks)
		fmt.Printf("%s: %d packages and %d facts compared: %d differences, %d of them excused\n",
			release, len(was.packages), len(was.facts), len(breaks), len(breaks)-len(left))
		for _, b := range left {
			fmt.Println("BREAK", b)
		}
		all, broken = append(all, breaks...), broken || len(left) > 0
	}
	if _, unused := allowed.apply(all); len(unused) > 0 {
		if v.from == fromAll || v.from == fromNewest {
			return fmt.Errorf("exceptions.txt excuses what does not differ: remove %q", unused)
		}
		fmt.Printf("these patterns of exceptions.txt match nothing, but may belong to other releases: %q\n", unused)
	}
	if broken {
		return errBreak
	}
	fmt.Println("ok: what worked with each release works")
	return nil
}

// exceptions returns the patterns of exceptions.txt that may excuse a difference. Against the newest release alone, these are only the
// ones that came after it.
func (v *versions) exceptions() (exceptions, error) {
	all, err := readExceptions("exceptions.txt")
	if err != nil || v.from != fromNewest {
		return all, err
	}
	text, err := output(v.today.tree, "git", "show", v.releases[0].commit+":tools/compat/exceptions.txt")
	if err != nil {
		return nil, err
	}
	released, err := parseExceptions(text)
	return all.without(released), err
}

// observe returns the surface of every version. All builds end before the first node starts, so that they do not starve it.
func observe(v *versions) (map[*version]*surface, error) {
	var scripts map[string]string
	if i := slices.IndexFunc(v.releases, func(r *version) bool { return r.hasStorage }); i >= 0 {
		var err error
		if scripts, err = libraryScripts(v.releases[i].tree); err != nil {
			return nil, err
		}
	}
	surfaces := map[*version]*surface{}
	for _, one := range v.all() {
		surfaces[one] = &surface{}
	}
	err := each(v.all(), func(one *version) (err error) {
		if err := one.build(); err != nil {
			return err
		}
		if surfaces[one].packages, err = one.packages(); err != nil {
			return err
		}
		if err := one.buildPrograms(one.apiPrograms()...); err != nil || one != v.today {
			return err
		}
		return one.testPrograms()
	})
	if err != nil {
		return nil, err
	}
	return surfaces, each(v.all(), func(one *version) (err error) {
		surfaces[one].facts, err = one.facts(scripts)
		return err
	})
}

// facts runs the version's binary and the programs that were built with it. Without scripts no release has the Redis protocol.
func (v *version) facts(scripts map[string]string) (facts, error) {
	b, err := v.newBinary("api")
	if err != nil {
		return nil, err
	}
	if err := b.makeFiles(); err != nil {
		return nil, err
	}
	questions := []func(facts) error{v.programFacts, b.helpFacts, func(all facts) error {
		if err := b.settingFacts(all); err != nil { // writes the settings file that clusterFacts checks
			return err
		}
		return b.clusterFacts(all)
	}}
	if v.hasStorage && scripts != nil {
		questions = append(questions, func(all facts) error { return b.storageFacts(all, scripts) }, v.changeFacts)
	}
	if v.hasEvents {
		questions = append(questions, b.eventsFacts)
	}
	if v.hasUsers {
		questions = append(questions, b.usersFacts)
	}
	if v.hasSites {
		questions = append(questions, b.librariesFacts)
	}
	if v.hasRules {
		questions = append(questions, b.rulesFacts, v.warningFacts)
	}
	answers := make([]facts, len(questions))
	var tasks []task
	for i, ask := range questions {
		answers[i] = facts{}
		tasks = append(tasks, task{"collecting facts", func() error { return ask(answers[i]) }})
	}
	if err := each(tasks, func(t task) error { return t.run() }); err != nil {
		return nil, err
	}
	all := facts{}
	for _, some := range answers {
		maps.Copy(all, some)
	}
	return all, nil
}
