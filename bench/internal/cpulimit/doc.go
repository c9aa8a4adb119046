// Package cpulimit gives a process a share of one core through a control group of Linux, as a container's CPU limit does. It needs root.
package cpulimit
