package redischeck

import "regexp"

// users says which programs are known for a command, a type or a key. The first match counts.
type users []struct {
	pattern *regexp.Regexp
	who     string
}

// of returns "" if no program is known.
func (all users) of(text string) string {
	for _, u := range all {
		if u.pattern.MatchString(text) {
			return u.who
		}
	}
	return ""
}

// operatorCommands matches the commands that administer Redis itself, and that applications therefore do not depend on.
var operatorCommands = regexp.MustCompile(`^(acl|bgrewriteaof|bgsave|command|commandlog|config|debug|failover|lastsave|lolwut|monitor|object|` +
	`psync|replconf|replicaof|save|shutdown|slaveof|sync|client\|(kill|pause|unpause)|\w+\|help)($|\|)`)

var commandUsers = users{
	{regexp.MustCompile(`^brpop$`), "Sidekiq, Celery or another job queue"},
	{regexp.MustCompile(`^blpop$`), "Laravel's queue, RQ or another job queue"},
	{regexp.MustCompile(`^b?(rpoplpush|lmove|lmpop)$`), "Bull, BullMQ, RQ or another job queue"},
	{regexp.MustCompile(`^bz`), "BullMQ, or RedisChannelLayer of Django Channels"},
	{regexp.MustCompile(`^x`), streamUsers},
	{regexp.MustCompile(`^s(publish|subscribe|unsubscribe)$`), "the sharded adapter of socket.io"},
	{regexp.MustCompile(`^pf`), "counters of unique visitors"},
	{regexp.MustCompile(`^bit|bit$`), "statistics, feature flags or Bloom filters"},
	{regexp.MustCompile(`^geo`), "a search by location"},
	{regexp.MustCompile(`^z(union|inter|diff)|lex`), "rankings or autocompletion"},
	{regexp.MustCompile(`^client\|(tracking|caching)`), "client-side caching, as in rueidis or Relay"},
	{regexp.MustCompile(`^(dump|restore|migrate)$`), "a tool for backups or migration"},
	{regexp.MustCompile(`\.`), "a Redis module, such as JSON or Search"},
}

const streamUsers = "BullMQ, Symfony Messenger or another user of streams"

var typeUsers = users{
	{regexp.MustCompile(`^stream$`), streamUsers},
	{regexp.MustCompile(`^.{9}$`), "a Redis module"}, // Redis requires this length for the names of their types.
}

// queueUsers matches the keys of job queues. Some need no unsupported command, but all outgrow a key when their workers fall behind.
var queueUsers = users{
	{regexp.MustCompile(`^bull:`), "Bull or BullMQ"},
	{regexp.MustCompile(`^rq:`), "RQ"},
	{regexp.MustCompile(`^resque:`), "Resque"},
	{regexp.MustCompile(`^asynq:`), "Asynq"},
	{regexp.MustCompile(`^(celery$|_kombu\.)`), "Celery"},
	{regexp.MustCompile(`^queue(s$|:)`), "Sidekiq"},
	{regexp.MustCompile(`^([\w-]*[_-])?(queues|horizon):`), "Laravel's queue or Horizon"},
}

var keyUsers = users{
	{regexp.MustCompile(`^sess:`), "connect-redis"},
	{regexp.MustCompile(`^koa:sess:`), "koa-redis"},
	{regexp.MustCompile(`^PHPREDIS_SESSION:`), "phpredis"},
	{regexp.MustCompile(`^spring:session:`), "Spring Session"},
	{regexp.MustCompile(`django\.contrib\.sessions`), "Django"},
	{regexp.MustCompile(`_session_id:`), "Rails"},
	{regexp.MustCompile(`^scs:session:`), "scs"},
	{regexp.MustCompile(`^session:[\w-]{43}$`), "Flask-Session"},
	{regexp.MustCompile(`^session_[A-Z2-7]{52}$`), "redistore"},
	{regexp.MustCompile(`^DataProtection-Keys$`), "ASP.NET Core"},
	{regexp.MustCompile(`^laravel|[_-]database[_-]`), "Laravel"},
	{regexp.MustCompile(`^:\d+:`), "Django's cache"},
	{regexp.MustCompile(`^conj:`), "cacheops"},
	{regexp.MustCompile(`^wp\w*:`), "WordPress"},
	{regexp.MustCompile(`(?i)cache`), "a cache"},
}
