//go:build !unix

package shell

import (
	"errors"
	"os/exec"
	"syscall"
)

func startGroup(*exec.Cmd) error { return errors.New("shell commands need Linux, macOS or WSL") }

func signalGroup(*exec.Cmd, syscall.Signal) {}
