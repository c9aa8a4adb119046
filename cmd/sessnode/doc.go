// Command sessnode runs a node of a replicated session store, and inspects and operates a cluster.
//
//	sessnode serve                           a cluster of one node, on loopback
//	sessnode serve -bind :7946 -join 10.0.0.1:7946 -key-file cluster.key
//	                                         another node of a cluster
//	sessnode status                          the cluster as one node sees it
//	sessnode members, slots, top             the cluster as reported by every member
//	sessnode demo                            three nodes, two application servers, and a page to kill nodes from
package main

// main.go selects the command, and each command has a file of its name with its flags and help. A small command is complete there. The
// others call a package under internal:
//
//	serve, sidecar        run a node (serve) or a proxy
//	service               their admin and Redis listeners and their log
//	settings              their flags, environment and TOML file (config)
//	storage               opens -disk and -archive
//	runtimetune, sdnotify adjust the Go runtime; report to systemd
//	remote                connects to a cluster and queries its members
//	report, waitsafe      the output of status, get and events; status -wait-safe
//	transfer              export and import
//	appcheck              notices a proxy or an import in the wrong application
//	demo, shop            the demo and its example application
//	chaoscmd              the subcommands of chaos
//
// All commands use cli, flagvalue, hostport and secret for their input, display for their output, and exit for errors and exit codes.
