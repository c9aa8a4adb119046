// Package settings resolves the settings of serve and proxy from flags, the environment and a TOML file. It also checks, lists and
// generates settings for sessnode config, and tells other commands those of this machine's node.
package settings
