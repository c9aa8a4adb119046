// Package rulereport has what nodes, proxies and imports tell each other about the rules for Redis keys: the settings, and what they have
// matched.
//
// It treats rules as text, which package redis parses. A node answers from its own settings, so nothing here is stored or replicated.
package rulereport
