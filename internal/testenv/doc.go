// Package testenv decides what a test does when the machine lacks a program or service that the test needs. With CI=true in the
// environment the test fails, because CI installs its dependencies and a skip would hide lost coverage. Elsewhere it is skipped, so
// that the tests pass on a machine with only Go. The package installs nothing, and only tests may import it.
package testenv
