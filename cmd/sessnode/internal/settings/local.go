package settings

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/serve"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/service"
)

// InstalledFile is where the packages put the settings of a node. Their service reads the key from installedKey in the same directory.
const (
	InstalledFile = "/etc/sessnode/sessnode.toml"
	installedKey  = "cluster.key"
)

// Local has the settings of this machine's node, from the environment and its settings file. Commands take their defaults from them.
type Local struct {
	// Problem says why the settings may be incomplete, and what to do. It matters only if the command then fails.
	Problem error

	file  string // "" if there is none
	flags *flag.FlagSet
	from  Origins
}

// localFlag is the value of -config in a command other than serve and proxy.
type localFlag struct {
	file string
	use  func(Local)
}

// DefineLocal registers -config. Once all flags are parsed, use gets the settings of this machine's node.
func DefineLocal(flags *flag.FlagSet, use func(Local)) {
	flags.Var(&localFlag{InstalledFile, use}, service.ConfigFlag,
		"`FILE` with the settings of this machine's node, which supply its address and credentials, or none")
}

// Set implements flag.Value.
func (f *localFlag) Set(text string) error {
	f.file = text
	return nil
}

// String implements flag.Value.
func (f *localFlag) String() string { return f.file }

// AfterParse is called by cli.Parse.
func (f *localFlag) AfterParse() error {
	local := readLocal(f.file)
	if errors.Is(local.Problem, fs.ErrNotExist) {
		if f.file != InstalledFile {
			return exit.Configf("-config: %w, or none", local.Problem)
		}
		local.Problem = nil
	}
	f.use(local)
	return nil
}

// readLocal uses what it can. A running node may have read its file before a mistake got in.
func readLocal(file string) Local {
	l := Local{file: file, flags: cli.NewFlags("serve"), from: Origins{}}
	new(serve.Options).Define(l.flags)
	l.flags.Var(new(flagvalue.AddressList), "node", "`ADDRESSES`") // the file may be a proxy's
	l.flags.String("app", "", "")
	l.flags.String("timeout", "", "")
	l.Problem = l.from.environment(l.flags)
	if file == "" {
		return l
	}
	entries, mistakes, err := readSettings(file, l.flags)
	for _, e := range slices.DeleteFunc(entries, func(e Entry) bool { return e.bad || l.from.overriding(e, l.flags) != "" }) {
		if err := flagvalue.Set(l.flags, e.Name, e.Value); err != nil {
			mistakes = append(mistakes, badValue(e, l.flags, err))
			continue
		}
		l.from[e.Name] = fmt.Sprintf("%s:%d", file, e.Line)
	}
	if len(mistakes) > 0 {
		err = mistakeError(file, mistakes[0], l.flags)
	}
	l.Problem = cmp.Or(err, l.Problem)
	return l
}

// Value returns a setting, or "" if it is not set.
func (l Local) Value(name string) string {
	if l.from[name] == "" {
		return ""
	}
	return l.flags.Lookup(name).Value.String()
}

// File returns a setting that names a file. If a relative name is not found, the node presumably runs in the directory of its settings.
func (l Local) File(name string) string { return l.locate(l.Value(name)) }

// AcceptKeyFiles returns the files with the further keys that the node accepts. It finds each as File does.
func (l Local) AcceptKeyFiles() (files []string) {
	for _, file := range flagvalue.SplitList(l.Value("accept-key-files")) {
		files = append(files, l.locate(file))
	}
	return files
}

func (l Local) locate(file string) string {
	if _, err := os.Stat(file); err == nil || file == "" || filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(filepath.Dir(l.file), file)
}

// KeyFile returns the file with the node's key, or "" if none is known.
func (l Local) KeyFile() string {
	if l.from["key-file"] != "" || l.file == "" {
		return l.File("key-file")
	}
	return KeyBeside(l.file)
}

// KeyBeside returns the key that the packaged service passes to a node with this settings file, or "" if there is none.
func KeyBeside(settingsFile string) string {
	file := filepath.Join(filepath.Dir(settingsFile), installedKey)
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	return file
}

// Node returns the address at which this machine reaches its node, and where that is set. Both are "" if the settings do not tell.
func (l Local) Node() (addr, origin string) {
	if nodes := l.Value("node"); nodes != "" {
		return nodes, l.from["node"]
	}
	host, port, err := net.SplitHostPort(l.Value("bind"))
	if err != nil || port == "0" {
		return "", ""
	}
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
		host = "127.0.0.1" // Go listens on both IP versions, also for [::]
	}
	return net.JoinHostPort(host, port), l.from["bind"]
}
