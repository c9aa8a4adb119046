// Package openfiles divides the file descriptors of the process, so that clients cannot take those that disks, the archive and health
// probes need. The limit is read each time, because it can be changed while the process runs. The package counts client connections
// only; it does not know what else the process has open.
package openfiles
