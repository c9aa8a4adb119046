// Package warning declares every warning that a status can show, each with its id, its text and its runbook. testdata/warnings.txt is
// generated from these declarations. The package does not decide when a warning applies.
//
// Some released interfaces carry only a warning's text: Node.ShowWarnings, the reports of proxies, several fields of the status, and the
// status of a node before v0.6. [Parse] restores the id on their other side.
package warning
