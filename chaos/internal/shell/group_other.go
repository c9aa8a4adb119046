//go:build !unix

package shell

import (
	"errors"
	"os/exec"
	"syscall"
)

func startGroup(*exec.Cmd) error { return errors.New("shell commands need Linux, macOS or WSL") }

func startSession(cmd *exec.Cmd) error { return startGroup(cmd) }

func signalGroup(*exec.Cmd, syscall.Signal) {}
