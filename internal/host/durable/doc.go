// Package durable makes changes to directories survive a power cut.
package durable
