//go:build unix

package postgres_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sessnode/sessnode/child"
	"github.com/sessnode/sessnode/internal/testenv"
)

// server is a PostgreSQL of its own, on loopback.
type server struct {
	t      testing.TB
	dir    string // the data directory
	port   string
	cmd    *exec.Cmd // nil: it does not run
	ended  chan error
	output bytes.Buffer
}

// startServer makes and starts a server.
func startServer(t testing.TB) *server {
	t.Helper()
	if program("initdb") == "" {
		if *sessnode != "" {
			t.Fatal("there is no PostgreSQL: apt-get install postgresql")
		}
		testenv.Missing(t, "there is no PostgreSQL: apt-get install postgresql")
	}
	dir, err := os.MkdirTemp("", "archive-test") // t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if os.Getuid() == 0 && exec.Command("mount", "-t", "tmpfs", "-o", fmt.Sprint("size=", diskBytes), "archive-test", dir).Run() == nil {
		t.Cleanup(func() {
			if out, err := exec.Command("umount", dir).CombinedOutput(); err != nil {
				t.Errorf("umount: %v: %s", err, out)
			}
		})
	}
	addrs, err := child.FreeAddrs(1)
	if err != nil {
		t.Fatal(err)
	}
	s := &server{t: t, dir: filepath.Join(dir, "data")}
	_, s.port, _ = net.SplitHostPort(addrs[0])
	if id := credential(t); id != nil {
		if err := os.Chown(dir, int(id.Uid), int(id.Gid)); err != nil {
			t.Fatal(err)
		}
	}
	secret := filepath.Join(dir, "password")
	if err := os.WriteFile(secret, []byte(password), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := s.command("initdb", "-D", s.dir, "-U", "sessnode", "--auth-host=scram-sha-256", "--pwfile", secret, "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	s.start()
	t.Cleanup(func() {
		s.stop()
		if t.Failed() {
			t.Logf("PostgreSQL:\n%s", s.output.String())
		}
	})
	return s
}

const password = "not in any flag"

// program finds a program of PostgreSQL, which Debian keeps out of $PATH.
func program(name string) string {
	if path, err := exec.LookPath(name); err == nil {
		return path
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	if len(found) == 0 {
		found, _ = filepath.Glob("/usr/sbin/" + name)
	}
	if len(found) == 0 {
		return ""
	}
	return slices.Max(found)
}

// credential is the user postgres if this process is root, as whom PostgreSQL does not run.
func credential(t testing.TB) *syscall.Credential {
	if os.Getuid() != 0 {
		return nil
	}
	u, err := user.Lookup("postgres")
	if err != nil {
		t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

func (s *server) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(program(name), args...)
	cmd.Dir = filepath.Dir(s.dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: credential(s.t)}
	return cmd
}

func (s *server) start() {
	s.t.Helper()
	s.cmd = s.command("postgres", "-D", s.dir, "-p", s.port, "-k", "", "-c", "listen_addresses=127.0.0.1", "-c", "fsync=off", "-c", "shared_buffers=16MB")
	s.cmd.Stdout, s.cmd.Stderr = &s.output, &s.output
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.ended = make(chan error, 1)
	go func(cmd *exec.Cmd, ended chan error) { ended <- cmd.Wait() }(s.cmd, s.ended)
	s.awaitReady()
}

func (s *server) awaitReady() {
	s.t.Helper()
	for range 300 {
		if exec.Command(program("pg_isready"), "-q", "-h", "127.0.0.1", "-p", s.port).Run() == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	s.t.Fatalf("PostgreSQL does not start:\n%s", s.output.String())
}

// stop ends the server at once. Its files stay.
func (s *server) stop() {
	if s.cmd == nil {
		return
	}
	s.signal(syscall.SIGCONT)
	_ = s.cmd.Process.Signal(syscall.SIGQUIT) // immediate shutdown
	select {
	case <-s.ended:
	case <-time.After(20 * time.Second):
		s.signal(syscall.SIGKILL)
		<-s.ended
	}
	s.cmd = nil
}

// diskBytes is the size of a server's own file system, if it can have one.
const diskBytes = 256 << 20

// fill takes all space of the server's file system.
func (s *server) fill() {
	s.t.Helper()
	var free syscall.Statfs_t
	if err := syscall.Statfs(s.dir, &free); err != nil || free.Blocks*uint64(free.Bsize) > diskBytes {
		s.t.Skipf("the server has no file system of its own, which takes root: %v", err)
	}
	f, err := os.Create(s.filler())
	if err != nil {
		s.t.Fatal(err)
	}
	defer f.Close()
	for err == nil {
		_, err = f.Write(make([]byte, 4<<10))
	}
	if !errors.Is(err, syscall.ENOSPC) {
		s.t.Fatal(err)
	}
}

// empty makes room again. PostgreSQL may have ended meanwhile, as it does if its own log has no space.
func (s *server) empty() {
	s.t.Helper()
	if err := os.Remove(s.filler()); err != nil {
		s.t.Fatal(err)
	}
	s.stop()
	s.start()
}

func (s *server) filler() string { return filepath.Join(filepath.Dir(s.dir), "filler") }

func (s *server) setReadOnly(on string) {
	s.t.Helper()
	s.run(s.t.Context(), "postgres", "ALTER SYSTEM SET default_transaction_read_only = "+on)
	s.run(s.t.Context(), "postgres", "SELECT pg_reload_conf()")
}

// signal sends a signal to the server and to the processes that it has for its clients.
func (s *server) signal(sig syscall.Signal) {
	children, _ := exec.Command("pgrep", "-P", strconv.Itoa(s.cmd.Process.Pid)).Output() // fails if there are none
	for _, id := range append(strings.Fields(string(children)), strconv.Itoa(s.cmd.Process.Pid)) {
		if pid, err := strconv.Atoi(id); err == nil {
			_ = syscall.Kill(pid, sig) // one of them may have ended
		}
	}
}

// url is as users write it: the password is in the environment.
func (s *server) url(database string) string {
	return fmt.Sprintf("postgres://sessnode@127.0.0.1:%s/%s?sslmode=disable", s.port, database)
}

// run runs statements as the superuser.
func (s *server) run(ctx context.Context, database, statements string) string {
	s.t.Helper()
	cmd := exec.CommandContext(ctx, program("psql"), "-X", "-A", "-t", "-v", "ON_ERROR_STOP=1", "-c", statements, s.url(database))
	cmd.Env = append(os.Environ(), "PGPASSWORD="+password)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("psql: %v\n%s", err, out)
	}
	return string(bytes.TrimSpace(out))
}
