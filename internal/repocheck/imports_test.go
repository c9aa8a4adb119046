package repocheck

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// Modules of others, so that the diagram below is short.
const (
	cmpModule         = "github.com/google/go-cmp"
	ffModule          = "github.com/peterbourgon/ff/v3"
	consistentModule  = "github.com/buraksezer/consistent"
	goleakModule      = "go.uber.org/goleak"
	luaModule         = "github.com/yuin/gopher-lua"
	memberlistModule  = "github.com/hashicorp/memberlist"
	msgpackModule     = "github.com/hashicorp/go-msgpack/v2"
	netModule         = "golang.org/x/net"
	netlinkModule     = "github.com/vishvananda/netlink"
	netnsModule       = "github.com/vishvananda/netns"
	nftablesModule    = "github.com/google/nftables"
	prometheusModule  = "github.com/prometheus/client_golang"
	pgpassModule      = "github.com/jackc/pgpassfile"
	pgxModule         = "github.com/jackc/pgx/v5"
	porcupineModule   = "github.com/anishathalye/porcupine"
	progressbarModule = "github.com/schollz/progressbar/v3"
	quicModule        = "github.com/quic-go/quic-go"
	syncModule        = "golang.org/x/sync"
	sysModule         = "golang.org/x/sys"
	termModule        = "golang.org/x/term"
	textModule        = "golang.org/x/text"
	testscriptModule  = "github.com/rogpeppe/go-internal"
	timeModule        = "golang.org/x/time"
	tomlModule        = "github.com/pelletier/go-toml/v2"
	unisegModule      = "github.com/rivo/uniseg"
	xxhashModule      = "github.com/cespare/xxhash/v2"
)

// may says what a package may import beside the standard library.
type may struct {
	ours        []string // packages of this module
	modules     []string // modules of others
	testOurs    []string // what its tests may import in addition
	testModules []string
	anyOfOurs   bool
	pure        bool // see pure_test.go
}

// diagram names all that each package may depend on. A new package needs a line here.
var diagram = map[string]may{
	".":        {},
	"replica":  {ours: []string{"internal/pubsub", "internal/model", "internal/event", "internal/wildcard", "replica/internal/table", "replica/internal/hashindex", "internal/redact"}, testOurs: []string{"internal/offheap"}, modules: []string{xxhashModule}, pure: true},
	"ring":     {modules: []string{xxhashModule}, pure: true},
	"failover": {ours: []string{"ring", "replica"}, testOurs: []string{"internal/event"}, modules: []string{timeModule}, pure: true},                                   // time: the byte budget, told the time
	"store":    {ours: []string{"replica", "internal/codec", "internal/pki", "internal/durable"}, modules: []string{sysModule}, testOurs: []string{"store/storetest"}}, // sys: locking and syncing files
	"udp":      {modules: []string{netModule, sysModule}},                                                                                                              // net: the type of a message, as quic-go wants it; sys: the kernel's structures
	"wire":     {ours: []string{"replica", "udp", "internal/codec", "internal/pki", "internal/quicsock", "internal/quicktcp", "internal/sleep", "internal/tcpport", "internal/openfiles"}, modules: []string{quicModule}, testOurs: []string{"internal/pki/pkitest"}},
	"node": {
		ours: []string{"ring", "replica", "failover", "wire", "cache", "store", "internal/archivelink", "internal/durable", "internal/guard", "internal/histogram", "internal/linkhealth",
			"internal/directory", "node/internal/clock", "node/internal/probefilter", "node/internal/proxywarn", "node/internal/seeds", "node/internal/sysmem", "node/internal/usercmd", "internal/sessions", "internal/redact", "internal/exactjson",
			"internal/logqueue", "internal/openfiles", "internal/pki"},
		modules: []string{memberlistModule}, testModules: []string{sysModule},
		testOurs: []string{"client", "client/clienttest", "internal/feed", "internal/sessions", "store/storetest", "internal/pki/pkitest"}, // a node is a store too
	},
	"internal/codec":            {ours: []string{"internal/pubsub", "internal/event", "replica"}},
	"internal/pki":              {ours: []string{"replica", "internal/usertext"}, testOurs: []string{"internal/pki/pkitest"}},
	"internal/pki/pkitest":      {},
	"node/internal/clock":       {ours: []string{"replica"}, modules: []string{sysModule}}, // sys: CLOCK_BOOTTIME
	"node/internal/probefilter": {modules: []string{msgpackModule}},                        // msgpack: memberlist's packet format
	"node/internal/usercmd":     {ours: []string{"replica", "internal/sessions"}},
	"node/internal/proxywarn":   {ours: []string{"internal/usertext"}},
	"node/internal/seeds":       {},
	"node/internal/sysmem":      {},
	"client/internal/lossless":  {},
	"internal/sleep":            {},
	"store/archive": {
		ours:     []string{"store", "replica", "internal/codec", "internal/pki", "internal/archivelink", "internal/durable", "internal/sleep", "internal/logqueue"},
		testOurs: []string{"store/archive/archivetest", "store/storetest", "internal/archivemodel", "node"},
	},
	"internal/durable":          {},
	"internal/archivelink":      {ours: []string{"replica"}},
	"internal/archivemodel":     {ours: []string{"internal/testcluster", "node", "replica", "store", "store/archive", "store/storetest", "wire"}},
	"store/archive/archivetest": {ours: []string{"store/archive"}},
	"store/archive/postgres": {
		ours: []string{"store/archive", "internal/usertext"}, modules: []string{pgxModule, pgpassModule, sysModule},
		testOurs: []string{"store", "store/archive/archivetest", "internal/archivemodel", "child", "child/localcluster", "client", "node", "replica", "wire"},
	},
	"cache":               {ours: []string{"replica"}},
	"client":              {ours: []string{"internal/histogram", "internal/feed", "replica", "wire", "cache", "internal/collection", "internal/consumer", "internal/cover", "internal/event", "internal/guard", "internal/sleep", "client/internal/lossless", "internal/redact", "internal/sessions"}, testOurs: []string{"node", "client/clienttest", "client/internal/adapter"}},
	"client/clienttest":   {ours: []string{"client", "replica"}},
	"admin":               {ours: []string{"internal/tcpport", "internal/unixsock", "internal/exactjson"}},
	"internal/tcpport":    {ours: []string{"internal/openfiles"}},
	"internal/openfiles":  {},
	"internal/logqueue":   {},
	"internal/quicsock":   {modules: []string{netModule, sysModule}, testOurs: []string{"udp"}},
	"internal/quicktcp":   {modules: []string{sysModule}}, // sys: a socket option
	"internal/userpath":   {},
	"internal/collection": {ours: []string{"internal/model"}},
	"redis":               {ours: []string{"internal/pubsub", "internal/consumer", "internal/cover", "internal/event", "internal/collection", "internal/feed", "internal/quicktcp", "replica", "internal/offheap", "internal/guard", "internal/lua", "internal/redischeck", "internal/wildcard", "internal/userpath", "internal/usertext", "internal/redact", "internal/sessions", "internal/logqueue", "internal/openfiles"}, modules: []string{syncModule}, testOurs: []string{"client/clienttest", "node", "store/storetest"}},
	"metrics":             {ours: []string{"node", "client", "redis", "internal/logqueue"}, modules: []string{prometheusModule}, testOurs: []string{"replica"}},
	"store/storetest":     {ours: []string{"store"}},
	"child":               {},
	"child/localcluster":  {ours: []string{"child", "client", "node", "failover", "internal/fetch"}},                                                                                                                                                                                                                           // node, failover: what a status says
	"internal/usertext":   {modules: []string{textModule}},                                                                                                                                                                                                                                                                     // text: byte order marks and UTF-16
	"bench":               {ours: []string{"bench/internal/loadgen", "bench/internal/meter", "node", "client", "child", "child/localcluster", "internal/sleep", "internal/visit", "chaos/disc", "chaos/lab", "ring", "replica", "wire"}, testOurs: []string{"client/clienttest"}},                                              // ring: what a change must move; replica: the messages
	"chaos":               {ours: []string{"client", "replica", "wire", "child", "child/localcluster", "internal/sleep", "internal/visit", "internal/usertext", "chaos/disc", "chaos/lab", "chaos/history", "chaos/check", "chaos/control", "internal/guard", "internal/resp", "store/archive"}, modules: []string{sysModule}}, // wire: the cluster's key; archive: which bytes are committed
	"chaos/lab": {
		ours: []string{"child"}, modules: []string{netlinkModule, netnsModule, nftablesModule, sysModule}, // sys: constants of the kernel
		testOurs: []string{"child/localcluster", "client", "replica", "wire"},
	},
	"chaos/disc":                 {modules: []string{sysModule}}, // sys: mounting, freezing
	"chaos/mutants":              {},                             // it builds and runs the others
	"chaos/control":              {},
	"internal/guard":             {ours: []string{"replica"}},
	"internal/sessions":          {ours: []string{"replica"}},
	"internal/visit":             {ours: []string{"client"}},
	"internal/lua":               {modules: []string{luaModule}},
	"internal/event":             {ours: []string{"internal/model"}, pure: true},
	"internal/pubsub":            {ours: []string{"internal/wildcard"}, pure: true},
	"internal/wildcard":          {pure: true},
	"internal/consumer":          {ours: []string{"replica", "internal/cover", "internal/event", "internal/feed", "internal/sleep"}},
	"internal/cover":             {ours: []string{"internal/sleep"}},
	"internal/feed":              {ours: []string{"internal/pubsub", "replica", "internal/cover", "internal/sleep"}},
	"internal/model":             {ours: []string{"internal/redact"}, modules: []string{xxhashModule}, pure: true},
	"internal/offheap":           {},
	"internal/testenv":           {},
	"chaos/simnet":               {testModules: []string{quicModule}},
	"chaos/history":              {},
	"chaos/check":                {ours: []string{"chaos/history"}, modules: []string{porcupineModule}, pure: true}, // it knows nothing of what it judges
	"replica/internal/table":     {ours: []string{"internal/model", "internal/offheap", "replica/internal/hashindex"}, pure: true},
	"replica/internal/hashindex": {pure: true},
	"internal/histogram":         {pure: true},
	"internal/linkhealth":        {pure: true},
	"internal/unixsock":          {},
	"internal/proxy":             {ours: []string{"client", "replica"}, testOurs: []string{"node", "redis"}},

	"internal/exactjson": {},
	"internal/redact":    {pure: true},
	"internal/directory": {ours: []string{"internal/sessions", "replica", "internal/redact"}},

	"internal/fetch":               {},
	"internal/resp":                {},
	"internal/testcluster":         {ours: []string{"chaos/simnet", "child/localcluster", "client", "internal/testenv", "node"}},
	"internal/testcluster/servers": {ours: []string{"child", "internal/testenv"}},

	"java/e2e":           {testOurs: []string{"chaos/lab", "child", "child/localcluster", "client", "wire"}},
	"internal/repocheck": {},
	"tools/alerts":       {anyOfOurs: true},
	"tools/packages":     {}, // it runs the go command
	"client/internal/adapter": { // of the adapters, which are modules of their own
		ours: []string{"client", "replica", "internal/sessions"}, testOurs: []string{"client/clienttest"},
	},

	"cmd/sessnode": {anyOfOurs: true, modules: []string{ffModule}},
	cmd + "chaoscmd": {
		ours: []string{
			cmd + "cli", cmd + "display", cmd + "exit", cmd + "flagvalue",
			"chaos", "chaos/check", "chaos/control", "chaos/history", "chaos/lab", "internal/usertext", "node",
		},
		modules: []string{ffModule, progressbarModule},
	},
	cmd + "cli": {
		ours:    []string{cmd + "display", cmd + "exit", cmd + "flagvalue", "internal/usertext", "replica", "internal/redact"},
		modules: []string{ffModule},
	},
	cmd + "demo": {
		ours: []string{cmd + "display", cmd + "report", cmd + "service", cmd + "shop", "child", "child/localcluster", "client"},
	},
	cmd + "display": {ours: []string{"internal/redact", "internal/exactjson"}, modules: []string{progressbarModule, termModule, unisegModule}},
	cmd + "exit": {
		ours: []string{"admin", "chaos", "client", "internal/unixsock", "node", "replica", "ring", "store", "store/archive", "wire"},
	},
	cmd + "flagvalue": {ours: []string{cmd + "hostport", "internal/unixsock", "internal/usertext", "node", "redis", "replica", "wire"}},
	cmd + "hostport":  {ours: []string{cmd + "exit", "node", "wire"}},
	cmd + "lookup": {
		ours:     []string{cmd + "exit", "client", "internal/directory", "internal/usertext", "redis", "replica", "internal/redact", "internal/sessions", "internal/exactjson", "node"},
		testOurs: []string{"wire"},
	},
	cmd + "remote": {
		ours: []string{
			cmd + "cli", cmd + "display", cmd + "exit", cmd + "flagvalue", cmd + "secret", cmd + "settings",
			"client", "node", "replica", "wire", "internal/exactjson",
		},
		modules: []string{ffModule},
	},
	cmd + "report":      {ours: []string{cmd + "display", "client", "internal/collection", "internal/directory", "node", "replica", "internal/redact", "internal/exactjson"}},
	cmd + "runtimetune": {ours: []string{"internal/offheap"}, testModules: []string{sysModule}},
	cmd + "sdnotify":    {},
	cmd + "secret":      {ours: []string{cmd + "exit", cmd + "flagvalue", "internal/usertext", "wire"}},
	cmd + "serve": {
		ours: []string{
			cmd + "cli", cmd + "display", cmd + "exit", cmd + "flagvalue", cmd + "hostport", cmd + "lookup", cmd + "runtimetune", cmd + "sdnotify", cmd + "secret", cmd + "service", cmd + "storage",
			"admin", "internal/logqueue", "internal/usertext", "metrics", "node", "replica", "store", "store/archive", "wire",
		},
		testOurs: []string{"child"},
	},
	cmd + "service": {
		ours: []string{
			cmd + "exit", cmd + "flagvalue", cmd + "hostport", cmd + "secret",
			"admin", "client", "internal/unixsock", "node", "redis", "replica", "wire", "internal/redact", "internal/exactjson",
		},
	},
	cmd + "settings": {
		ours: []string{
			cmd + "cli", cmd + "display", cmd + "exit", cmd + "flagvalue", cmd + "secret", cmd + "serve", cmd + "service",
			"internal/usertext", "node", "redis", "internal/redact",
		},
		modules: []string{tomlModule},
	},
	cmd + "shop": {ours: []string{"client", "replica"}},
	cmd + "sidecar": {
		ours: []string{
			cmd + "display", cmd + "exit", cmd + "flagvalue", cmd + "remote", cmd + "sdnotify", cmd + "secret", cmd + "service",
			"admin", "client", "internal/logqueue", "internal/openfiles", "internal/pki", "internal/proxy", "metrics", "node", "redis",
		},
	},
	cmd + "storage": {ours: []string{cmd + "exit", cmd + "secret", "store", "store/archive", "store/archive/postgres"}},
	cmd + "transfer": {
		ours: []string{
			cmd + "cli", cmd + "display", cmd + "exit", cmd + "flagvalue", cmd + "remote", cmd + "secret",
			"client", "internal/directory", "internal/durable", "internal/redischeck", "internal/sessions", "redis", "replica", "store", "wire",
		},
	},
	cmd + "waitsafe": {ours: []string{cmd + "display", cmd + "exit", cmd + "remote", "client", "node"}},

	"internal/redischeck":    {ours: []string{"internal/model", "internal/redact", "internal/sleep"}},
	"internal/background":    {},
	"bench/internal/loadgen": {modules: []string{sysModule}},
	"bench/internal/meter":   {ours: []string{"child"}, modules: []string{sysModule}},
}

// cmd is the directory of the packages that only the sessnode command uses.
const cmd = "cmd/sessnode/internal/"

// modelPackage may be imported by every package that may import replica, which re-exports its types.
const modelPackage = "internal/model"

// waitingPackages may be imported by every package that is not pure.
var waitingPackages = []string{"internal/sleep", "internal/background"}

// examples are programs of their own, one directory each, and need no line: they import anything of ours and nothing else.
const examples = "examples/"

// The tests of every package may import these modules of others and these packages of ours.
var (
	testTools   = []string{cmpModule, consistentModule, goleakModule, testscriptModule}
	testSupport = []string{"chaos/simnet", "internal/resp", "internal/testcluster", "internal/testcluster/servers", "internal/testenv"}
)

// sole names the one package that may touch a module, whatever the diagram says: the rest of us must not know it.
var sole = map[string]string{
	quicModule: "wire", memberlistModule: "node", msgpackModule: "node/internal/probefilter",
	prometheusModule: "metrics",
	luaModule:        "internal/lua",
	pgxModule:        "store/archive/postgres",
	netlinkModule:    "chaos/lab", netnsModule: "chaos/lab", nftablesModule: "chaos/lab",
}

func TestImportsFollowTheDiagram(t *testing.T) {
	t.Chdir(root)
	for _, breach := range importBreaches(parse(t, os.DirFS("."))) {
		t.Error(breach)
	}
}

// importBreaches lists the imports that the diagram does not allow, and the packages that it does not know.
func importBreaches(tree []directory) []string {
	var breaches []string
	for _, d := range tree {
		rule, known := diagram[d.path]
		if strings.HasPrefix(d.path, examples) {
			rule, known = may{anyOfOurs: true}, true
		}
		if !known {
			breaches = append(breaches, d.path+": not in the diagram; add it to internal/repocheck/imports_test.go")
			continue
		}
		for _, f := range d.files {
			for _, imp := range f.imports() {
				if why := rule.refuses(d.path, f.isTest, imp.path); why != "" {
					breaches = append(breaches, fmt.Sprintf("%s: imports %s: %s", f.path, imp.path, why))
				}
			}
		}
	}
	return breaches
}

// refuses returns why a package must not import a path, or "".
func (m may) refuses(pkg string, isTest bool, importPath string) string {
	if importPath == "C" {
		return "the binary is static"
	}
	if isWithin(importPath, module) {
		return m.refusesOurs(pkg, isTest, strings.TrimPrefix(strings.TrimPrefix(importPath, module), "/"))
	}
	if first, _, _ := strings.Cut(importPath, "/"); !strings.Contains(first, ".") {
		return "" // the standard library
	}
	return m.refusesModule(pkg, isTest, importPath)
}

func (m may) refusesOurs(pkg string, isTest bool, target string) string {
	if m.anyOfOurs || slices.Contains(m.ours, target) || target == modelPackage && slices.Contains(m.ours, "replica") ||
		slices.Contains(waitingPackages, target) && !m.pure {
		return ""
	}
	if isTest && (target == pkg || slices.Contains(testSupport, target) || slices.Contains(m.testOurs, target)) {
		return ""
	}
	return fmt.Sprintf("the diagram lets %s import %v of ours", pkg, m.ours)
}

func (m may) refusesModule(pkg string, isTest bool, importPath string) string {
	for mod, owner := range sole {
		if isWithin(importPath, mod) && pkg != owner && !isTest {
			return "only " + owner + " may"
		}
	}
	allowed := m.modules
	if isTest {
		allowed = slices.Concat(allowed, m.testModules, testTools)
	}
	if slices.ContainsFunc(allowed, func(mod string) bool { return isWithin(importPath, mod) }) {
		return ""
	}
	return fmt.Sprintf("the diagram lets %s import the modules %v", pkg, allowed)
}
