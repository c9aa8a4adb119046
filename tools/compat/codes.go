package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/sessnode/sessnode/child"
)

// codeFacts runs command lines for each exit code. addr is a node that uses cluster.key, id a session on it.
func (b *binary) codeFacts(all facts, addr, id string) error {
	key, err := os.ReadFile(filepath.Join(b.dir, "cluster.key"))
	if err != nil {
		return err
	}
	files := map[string]string{"bad.toml": "nonsense = 1\n", "damaged.key": "sessnode-cluster-x\n", "sessnode-key": string(key)}
	if err := createFiles(b.dir, files); err != nil {
		return err
	}
	asks := " -node ADDR -key-file cluster.key "
	free, err := child.FreeAddrs(1)
	if err != nil {
		return err
	}
	nobody := free[0]
	err = b.exitCodes(all, strings.NewReplacer("ADDR", addr, "ID", id, "NOBODY", nobody),
		"", "help", "help exit-codes", "version", "nonsense",
		"serve -nonsense", "serve -lease nonsense", "serve nonsense", "serve -slots 0", "serve -log nonsense",
		"serve -key-file missing.key", "serve -key-file damaged.key", "serve -key-file client.key", "serve -config missing.toml", "serve -config bad.toml",
		"serve -state-dir none -admin none -bind ADDR", "serve -state-dir none -bind 127.0.0.1:0 -admin ADDR",
		"serve -state-dir none -admin none -bind 127.0.0.1:0 -name node-2 -key-file old.key -join ADDR",
		"serve -state-dir none -admin none -bind 127.0.0.1:0 -name node-1 -key-file cluster.key -join ADDR",
		"config check sessnode.toml", "config check bad.toml", "config check missing.toml",
		"status -node NOBODY -timeout 500ms -key-file cluster.key", "status"+asks, "status -node ADDR", "status -node ADDR -key-file old.key",
		"status -node ADDR -key-file client.key", "status -wait-safe -timeout 1s"+asks, "status -timeout nonsense",
		"get"+asks+"-app shop ID", "get"+asks+"-app other ID", "get"+asks+"nonsense", "destroy -node ADDR -key-file client.key -app shop ID",
		"get"+asks+"-app shop ID", "destroy"+asks+"-app other ID", "forget"+asks+"node-9", "forget"+asks+"node-1",
		"keygen -o cluster.key", "keygen -client -from missing.key", "ring -members 0", "completion bash", "completion nonsense",
		"chaos judge missing.jsonl", "bench nonsense",
	)
	if err != nil {
		return err
	}
	for name, value := range map[string]string{
		"SESSNODE_KEY": strings.TrimSpace(string(key)), "CREDENTIALS_DIRECTORY": b.dir, "SESSNODE_KEY_FILE": "cluster.key",
	} {
		a, err := b.with("SESSNODE_NODE="+addr, name+"="+value).run("status")
		if err != nil {
			return err
		}
		all["exit code of sessnode status with SESSNODE_NODE and "+name] = codeText(a.code)
	}
	return nil
}

// exitCodes runs command lines in their order, with their placeholders replaced, and records the exit codes.
func (b *binary) exitCodes(all facts, placeholders *strings.Replacer, lines ...string) error {
	for _, line := range lines {
		a, err := b.run(strings.Fields(placeholders.Replace(line))...)
		if err != nil {
			return err
		}
		asked := "exit code of sessnode " + strings.Join(strings.Fields(line), " ")
		if _, again := all[asked]; again {
			asked += ", when the session is destroyed"
		}
		all[asked] = codeText(a.code)
	}
	return nil
}
