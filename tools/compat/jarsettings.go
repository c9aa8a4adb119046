package main

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
)

// settingsProbe runs SettingsProbe.java on the jars of any version, with the same keys and libraries.
type settingsProbe struct {
	dir       string // has shop.key and the compiled probe
	libraries []string
	// silent stands in for a node, so that the clients which the probe makes dial nobody else. It accepts no connection.
	silent net.Listener
}

func newSettingsProbe(today *version, libraries []string) (*settingsProbe, error) {
	p := &settingsProbe{dir: today.work, libraries: libraries}
	sessnode := filepath.Join(today.tree, "bin", "sessnode")
	for _, command := range [][]string{
		{sessnode, "keygen", "-o", "cluster.key"},
		{sessnode, "keygen", "-client", "-app", "shop", "-from", "cluster.key", "-o", "shop.key"},
		{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classPath(libraries), "-d", ".",
			filepath.Join(today.tree, "tools", "compat", "SettingsProbe.java")},
	} {
		if _, err := output(p.dir, command[0], command[1:]...); err != nil {
			return nil, err
		}
	}
	var err error
	p.silent, err = net.Listen("tcp", "127.0.0.1:0")
	return p, err
}

func (p *settingsProbe) close() { _ = p.silent.Close() } // nothing was written

// facts returns which values the settings of the jars in a directory accept, and what each value changes.
func (p *settingsProbe) facts(jarDir string) (facts, error) {
	path := append([]string{"."}, p.libraries...)
	for _, jar := range jarNames {
		if jar.tomcatMajor == "9" {
			continue // it is made from the same source as sessnode-tomcat
		}
		file, err := jar.find(jarDir)
		if err != nil {
			return nil, err
		}
		path = append(path, file)
	}
	said, err := java(p.dir, "-cp", classPath(path), "SettingsProbe", p.silent.Addr().String(), "shop.key")
	if err != nil {
		return nil, err
	}
	all := facts{}
	for line := range strings.Lines(said) {
		if fact, ok := strings.CutPrefix(strings.TrimSpace(line), "fact "); ok {
			all[fact] = ""
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("SettingsProbe found no setting in %s:\n%s", jarDir, said)
	}
	return all, nil
}
