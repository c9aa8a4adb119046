// Package flagvalue has the types of flag values that package flag lacks, such as sizes, addresses, lists and quotas. It also
// normalizes values as people type them.
package flagvalue
