package pages

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/child"
)

// libraries is the value of -redis-sessions for all applications.
const libraries = "express,phpredis,django"

// nodeModules is where `make figures` installs Express, relative to the repository's root.
const nodeModules = "examples/redis/express-ioredis/node_modules"

//go:embed sites
var sites embed.FS

// app is an application that can keep its sessions in either store.
type app struct {
	report.Label
	// commands returns the commands that serve the application from a directory. It is nil for a client without a web server.
	commands func(dir, listen string) ([][]string, error)
}

var apps = []app{
	{report.Label{Name: "express", Text: "Express with ioredis"}, express("GETEX=0")},
	{report.Label{Name: "express-getex", Text: "Express with ioredis and `GETEX`"}, express("GETEX=1")},
	{report.Label{Name: "php", Text: "PHP-FPM without a framework"}, php},
	{report.Label{Name: "django", Text: "Django"}, django},
	{report.Label{Name: "multiplexed", Text: "No page, one multiplexed connection"}, nil},
}

// Apps returns the applications. Each is a workload of the results, and so is its [HalfLoad].
func Apps() (labels []report.Label) {
	for _, a := range apps {
		labels = append(labels, a.Label)
	}
	return labels
}

func express(setting string) func(dir, listen string) ([][]string, error) {
	return func(dir, _ string) ([][]string, error) {
		modules, err := filepath.Abs(nodeModules)
		return [][]string{{setting, "NODE_ENV=production", "NODE_PATH=" + modules, "node", filepath.Join(dir, "express.cjs")}}, err
	}
}

func php(dir, _ string) ([][]string, error) {
	fpm, err := phpFPM()
	return [][]string{
		{fpm, "--allow-to-run-as-root", "--fpm-config", filepath.Join(dir, "php-fpm.conf")},
		{"/usr/sbin/nginx", "-e", "stderr", "-c", filepath.Join(dir, "nginx.conf")},
	}, err
}

// phpFPM returns the path of PHP-FPM, whose name has its version on Debian.
func phpFPM() (string, error) {
	found, _ := filepath.Glob("/usr/sbin/php-fpm*") // The pattern is valid.
	if len(found) == 0 {
		return "", errors.New("PHP-FPM is not installed: run make pages-packages")
	}
	return found[len(found)-1], nil
}

func django(dir, listen string) ([][]string, error) {
	return [][]string{{"/usr/bin/gunicorn", "--chdir", dir, "--workers", "2", "--threads", "4", "--keep-alive", "600", "--bind", listen, "shop"}}, nil
}

// Versions returns the versions of the applications' platforms, as the performance page names them.
func Versions(ctx context.Context) (list []string) {
	for _, command := range [][]string{
		{"node", "--print", "'Node.js ' + process.versions.node"},
		{"php", "-r", "echo 'PHP ', PHP_VERSION;"},
		{"/usr/bin/python3", "-c", "import django; print('Django', django.__version__)"},
	} {
		if text, err := exec.CommandContext(ctx, command[0], command[1:]...).Output(); err == nil { // A missing one fails the run anyway.
			list = append(list, strings.TrimSpace(string(text)))
		}
	}
	return list
}

// start starts the servers of an application whose sessions are at a Redis address. The caller must stop them, also after an error.
func (a app) start(dir, store, listen string) (child.Group, error) {
	if err := writeSites(dir, strings.NewReplacer("${DIR}", dir, "${REDIS}", store, "${LISTEN}", listen)); err != nil {
		return nil, err
	}
	commands, err := a.commands(dir, listen)
	if err != nil {
		return nil, err
	}
	var servers child.Group
	for i, command := range commands {
		args := append([]string{"REDIS=" + store, "LISTEN=" + listen}, command...)
		servers = append(servers, &child.Process{Name: fmt.Sprint(a.Name, "-", i+1), Dir: dir, Binary: "env", Args: args})
	}
	return servers, servers.Start()
}

// writeSites writes the files of all applications into a directory.
func writeSites(dir string, settings *strings.Replacer) error {
	files, err := sites.ReadDir("sites")
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := sites.ReadFile("sites/" + file.Name())
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, file.Name()), []byte(settings.Replace(string(text))), 0o666); err != nil {
			return err
		}
	}
	return nil
}

// stopTimeout is how long a server may take to end its workers, which would outlive it if it were killed.
const stopTimeout = 5 * time.Second

func stop(ctx context.Context, servers child.Group) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()
	for _, p := range servers {
		_ = p.Terminate(ctx) // Retire kills what is left.
	}
	servers.Retire()
}
