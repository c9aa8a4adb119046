// Package wholefile writes files that get their names only when they are complete and on the disk. A command that fails or is killed
// thus leaves no half file under a name that somebody relies on.
package wholefile
