package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// setting is one setting as `sessnode config show -json` prints it.
type setting struct{ Name, Value, From string }

// samples has a value for each setting. A node starts with all of them together.
var samples = map[string]string{
	"accept-key-files": "old.key", "admin": "127.0.0.1:0", "admin-pprof": "true", "admin-token-file": "token", "advertise": "127.0.0.1:7999",
	"backups": "2", "bind": "127.0.0.1:7999", "budget": "8MiB", "clock": "clock", "drain-deadline": "1m10s", "expect": "2",
	"join": "127.0.0.1:7998,127.0.0.1:7999", "join-timeout": "30s", "key-file": "cluster.key", "lease": "500ms",
	"limits": "lifetime=48h,session=512KiB", "log": "json", "log-level": "debug", "memory": "2GiB", "min-copies": "2", "min-members": "2",
	"moves": "4", "name": "node-1", "quota": "shop=100000:1GiB,*=1000:8MiB", "settle": "20s", "slots": "256", "slow-factor": "3",
	"split": "guard", "state-dir": "state", "transfers": "32", "zone": "rack-a",
	"alone-after": "3m", "archive": "dir:/mnt/shared/sessions", "disc": "disk", "redis": "127.0.0.1:7997", "redis-tls-cert": "node.pem",
	"redis-tls-key": "node-key.pem", "tls-ca": "ca.pem", "tls-cert": "node.pem", "tls-key": "node-key.pem",
	"archive-cluster": "shop", "disk": "disk", "lost-after": "1h", "redis-rules": "pooled=shop:*,user:passport.user=sess:*",
	"redis-socket-mode": "600", "require-zone": "true", "admin-read-token-file": "read-token", "redis-sessions": "express=shop:,django",
	"has-standby": "true", "keep-ill-members": "true", "minority-wait": "2s",
}

// triedApart are the settings that are not tried together with the others.
var triedApart = []string{
	"disk",           // It is a second name of disc, and either would hide that the other is ignored.
	"redis-sessions", // It adds to redis-rules, which would then differ from those of a release without it.
}

// limitSamples has a value for each name of -limits.
var limitSamples = []string{
	"session=512KiB", "attributes=100", "name=100", "lifetime=48h", "touch=5s", "skew=1s", "request-age=30s", "lock-waiters=100",
	"slot-sessions=1000", "slot-requests=1000", "tail=1000", "tail-bytes=4MiB", "chunk=32KiB", "conns=1000", "handshakes=100",
	"requests=1000", "conn-requests=100", "slack=1m",
}

// untried begins the fact that a setting has no sample. A setting of the release must have one; a new one may lack it.
const untried = "setting without a sample in tools/compat/settings.go: "

// settingFacts sets every setting by flag, environment and file, and records the resulting values.
func (b *binary) settingFacts(all facts) error {
	known, err := b.show(nil)
	if err != nil {
		return err
	}
	var names, apart []string
	for _, s := range known {
		switch {
		case slices.Contains(triedApart, s.Name):
			apart = append(apart, s.Name)
		case samples[s.Name] != "":
			names = append(names, s.Name)
		case s.Name != "config": // which names the file in sampleFacts
			all[untried+s.Name] = ""
		}
	}
	b.limitFacts(all)
	return errors.Join(b.sampleFacts(all, names, "sessnode.toml"), b.sampleFacts(all, apart, "apart.toml"))
}

// sampleFacts gives settings their samples, all together and in each way. It leaves a settings file with the given name.
func (b *binary) sampleFacts(all facts, names []string, fileName string) error {
	var flags, env, file []string
	for _, name := range names {
		value := samples[name]
		flags = append(flags, "-"+name+"="+value)
		env = append(env, "SESSNODE_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))+"="+value)
		file = append(file, name+" = "+toml(name, value))
	}
	settings := filepath.Join(b.dir, fileName)
	if err := os.WriteFile(settings, []byte(strings.Join(file, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	for _, way := range []struct {
		name string
		env  []string
		args []string
	}{
		{"flag", nil, flags}, {"environment", env, nil},
		{"file", nil, []string{"-config", settings}}, {"file named in the environment", []string{"SESSNODE_CONFIG=" + settings}, nil},
	} {
		understood, err := b.show(way.env, way.args...)
		if err != nil {
			return err
		}
		for _, s := range understood {
			if slices.Contains(names, s.Name) {
				all[fmt.Sprintf("setting %s by %s", s.Name, way.name)] = s.Value
			}
		}
	}
	return nil
}

// limitFacts records the limits that the version accepts.
func (b *binary) limitFacts(all facts) {
	for _, limit := range limitSamples {
		understood, _ := b.show(nil, "-limits", limit) // a refused limit leaves no fact, which is a break if a release has it
		for _, s := range understood {
			if s.Name == "limits" {
				all["setting limits with "+limit] = s.Value
			}
		}
	}
}

// toml formats a value for the settings file: decimal numbers and booleans bare, other values in quotes.
func toml(name, value string) string {
	if value == "true" || strings.Trim(value, "0123456789") == "" && name != "redis-socket-mode" {
		return value
	}
	return fmt.Sprintf("%q", value)
}

// readToken is the token in the file read-token.
const readToken = "fedcba9876543210fedcba9876543210"

// makeFiles creates the files that the samples name.
func (b *binary) makeFiles() error {
	if _, err := b.must("keygen", "-o", "old.key"); err != nil {
		return err
	}
	if err := writeCertificates(b.dir); err != nil {
		return err
	}
	return createFiles(b.dir, map[string]string{
		"token": "0123456789abcdef0123456789abcdef\n", "read-token": readToken + "\n", "clock": "0s 1\n",
	})
}

// createFiles creates files in a directory. files has their contents by name.
func createFiles(dir string, files map[string]string) error {
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// show returns the settings that a node would start with.
func (b *binary) show(env []string, args ...string) ([]setting, error) {
	out, err := b.with(env...).must(append([]string{"config", "show", "-json"}, args...)...)
	if err != nil {
		return nil, fmt.Errorf("with the environment %q: %w", env, err)
	}
	var all []setting
	return all, json.Unmarshal([]byte(out), &all)
}
