package flagvalue

import (
	"errors"
	"flag"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/redis/libraries"
	"github.com/sessnode/sessnode/internal/redis/rulereport"
	"github.com/sessnode/sessnode/redis"
)

// clusterRules is the value of -redis-rules with which a proxy or an import takes both settings from the nodes.
const clusterRules = "cluster"

// RedisRules is the value of -redis-rules, which may be repeated. Its rules include those of -redis-sessions.
type RedisRules struct {
	given     string
	libraries string
	redis.Rules
}

// Set implements flag.Value.
func (r *RedisRules) Set(text string) error { return r.parse(appendItems(r.given, text), r.libraries) }

// String implements flag.Value.
func (r *RedisRules) String() string { return r.given }

// IsList marks a flag that may be an array in a settings file.
func (r *RedisRules) IsList() {}

// Libraries returns the value of -redis-sessions, which may be repeated too.
func (r *RedisRules) Libraries() flag.Value { return redisLibraries{r} }

// LibraryNames lists the libraries of -redis-sessions, each with its prefix unless that is the default.
func (r *RedisRules) LibraryNames() string {
	uses, _ := libraries.Parse(r.libraries) // Set has accepted them.
	var names []string
	for _, use := range uses {
		names = append(names, use.String())
	}
	return strings.Join(names, ", ")
}

// WithoutLibraries returns the rules that would be in effect without -redis-sessions.
func (r *RedisRules) WithoutLibraries() redis.Rules {
	rules, _ := r.WithLibraries("") // An empty list is valid.
	return rules
}

// FromCluster reports whether the rules are to be taken from the nodes.
func (r *RedisRules) FromCluster() bool { return NamesCluster(r.given) }

// NamesCluster reports whether a value of -redis-rules has the word cluster.
func NamesCluster(rules string) bool { return slices.ContainsFunc(rulereport.Items(rules), isCluster) }

// Settings returns both settings as they were given.
func (r *RedisRules) Settings() rulereport.Settings {
	return rulereport.Settings{Libraries: r.libraries, Rules: r.given, Digest: rulereport.DigestOf(r.Rules.String())}
}

// Adopt replaces both settings.
func (r *RedisRules) Adopt(s rulereport.Settings) error { return r.parse(s.Rules, s.Libraries) }

func isCluster(item string) bool { return strings.EqualFold(item, clusterRules) }

func (r *RedisRules) parse(given, libraries string) error {
	if NamesCluster(given) {
		others := slices.DeleteFunc(rulereport.Items(appendItems(given, libraries)), isCluster)
		if len(others) > 0 {
			return errors.New("-redis-rules cluster takes all libraries and rules from the nodes: move the others into the nodes' settings")
		}
		*r = RedisRules{given: given}
		return nil
	}
	rules, err := redis.ParseRules(given)
	if err != nil {
		return err
	}
	rules, err = rules.WithLibraries(libraries)
	if err != nil {
		return err
	}
	*r = RedisRules{given, libraries, rules}
	return nil
}

type redisLibraries struct{ rules *RedisRules }

// Set implements flag.Value.
func (l redisLibraries) Set(text string) error {
	return l.rules.parse(l.rules.given, appendItems(l.rules.libraries, text))
}

// String implements flag.Value. Package flag also calls it on the zero value.
func (l redisLibraries) String() string {
	if l.rules == nil {
		return ""
	}
	return l.rules.libraries
}

// IsList marks a flag that may be an array in a settings file.
func (redisLibraries) IsList() {}

func appendItems(list, items string) string {
	if list == "" {
		return items
	}
	return list + "," + items
}
