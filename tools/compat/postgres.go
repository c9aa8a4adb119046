package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/sessnode/sessnode/child"
)

const postgresPassword = "only for this test"

// postgres is a PostgreSQL server on loopback. Its owner calls remove.
type postgres struct {
	bin    string              // directory of its programs
	dir    string              // for its files
	owner  *syscall.Credential // nil: this process's user
	server *process
	url    string // the password is in PGPASSWORD
}

// findPostgres returns the directory of PostgreSQL's programs, which Debian keeps out of $PATH.
func findPostgres() (string, error) {
	if path, err := exec.LookPath("initdb"); err == nil {
		path, err = filepath.EvalSymlinks(path)
		return filepath.Dir(path), err
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if len(found) == 0 {
		return "", errors.New("PostgreSQL is needed to test its archive, and initdb was not found: apt-get install postgresql")
	}
	return filepath.Dir(slices.Max(found)), nil
}

// start creates a database and waits until its server answers.
func (p *postgres) start() (err error) {
	if p.dir, err = os.MkdirTemp("", "compat-postgres"); err != nil { // the other directories are closed to the user postgres
		return err
	}
	if os.Getuid() == 0 {
		if err := p.dropRoot(); err != nil {
			return err
		}
	}
	if err := os.WriteFile(filepath.Join(p.dir, "password"), []byte(postgresPassword), 0o644); err != nil {
		return err
	}
	initdb := p.command("initdb", "-D", "data", "-U", "sessnode", "--auth=scram-sha-256", "--pwfile=password", "--no-sync", "--no-locale")
	if out, err := initdb.CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, out)
	}
	free, err := child.FreeAddrs(1)
	if err != nil {
		return err
	}
	addr := free[0]
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return err
	}
	p.url = "postgres://sessnode@" + addr + "/postgres?sslmode=disable"
	if p.server, err = start(p.command("postgres", "-D", "data", "-h", host, "-p", port, "-k", "", "-c", "fsync=off", "-c", "shared_buffers=16MB")); err != nil {
		return err
	}
	return p.server.explain(p.server.await(func() error { return p.command("pg_isready", "-h", host, "-p", port).Run() }))
}

// dropRoot makes the user postgres the owner: PostgreSQL refuses to run as root.
func (p *postgres) dropRoot() error {
	u, err := user.Lookup("postgres")
	if err != nil {
		return err
	}
	uid, uidErr := strconv.Atoi(u.Uid)
	gid, gidErr := strconv.Atoi(u.Gid)
	if err := errors.Join(uidErr, gidErr); err != nil {
		return err
	}
	p.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	return os.Chown(p.dir, uid, gid)
}

func (p *postgres) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(p.bin, name), args...)
	cmd.Dir, cmd.SysProcAttr = p.dir, &syscall.SysProcAttr{Credential: p.owner}
	return cmd
}

// remove ends the server and deletes its files, also after start has failed.
func (p *postgres) remove() {
	if p.server != nil {
		p.server.end(syscall.SIGQUIT) // immediate shutdown
	}
	_ = os.RemoveAll(p.dir) // what is left is in the temporary directory
}
