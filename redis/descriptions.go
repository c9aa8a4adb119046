package redis

import "strings"

var (
	noKeys  = keyPositions{}
	oneKey  = keyPositions{1, 1, 1}
	twoKeys = keyPositions{1, 2, 1}
	allKeys = keyPositions{1, -1, 1}
)

// descriptions has every command and subcommand by its name. Outside the group session, the values are those of Redis 7.
var descriptions = descriptionsByName([]sharedDescription{
	{"readonly readwrite", description{"cluster", "loading stale fast", noKeys, "connection"}},
	{"client", description{"connection", "", noKeys, ""}},
	{"ping", description{"connection", "fast", noKeys, "connection"}},
	{"echo select", description{"connection", "loading stale fast", noKeys, "connection"}},
	{"client|getname client|id client|info client|setinfo client|setname", description{"connection", "noscript loading stale", noKeys, "connection"}},
	{"auth hello quit", description{"connection", "noscript loading stale fast no_auth allow_busy", noKeys, "connection"}},
	{"wait", description{"generic", "noscript", noKeys, "connection"}},
	{"scan", description{"generic", "readonly", noKeys, "keyspace"}},
	{"keys", description{"generic", "readonly", noKeys, "keyspace dangerous"}},
	{"exists touch", description{"generic", "readonly fast", allKeys, "keyspace"}},
	{"expiretime pexpiretime pttl ttl type", description{"generic", "readonly fast", oneKey, "keyspace"}},
	{"del", description{"generic", "write", allKeys, "keyspace"}},
	{"rename", description{"generic", "write", twoKeys, "keyspace"}},
	{"unlink", description{"generic", "write fast", allKeys, "keyspace"}},
	{"expire expireat persist pexpire pexpireat", description{"generic", "write fast", oneKey, "keyspace"}},
	{"renamenx", description{"generic", "write fast", twoKeys, "keyspace"}},
	{"hgetall hkeys hscan hvals", description{"hash", "readonly", oneKey, "hash"}},
	{"hexists hget hlen hmget hstrlen", description{"hash", "readonly fast", oneKey, "hash"}},
	{"hincrby hincrbyfloat hmset hset hsetnx", description{"hash", "write denyoom fast", oneKey, "hash"}},
	{"hdel", description{"hash", "write fast", oneKey, "hash"}},
	{"lindex lpos lrange", description{"list", "readonly", oneKey, "list"}},
	{"llen", description{"list", "readonly fast", oneKey, "list"}},
	{"lrem ltrim", description{"list", "write", oneKey, "list"}},
	{"linsert lset", description{"list", "write denyoom", oneKey, "list"}},
	{"lmove rpoplpush", description{"list", "write denyoom", twoKeys, "list"}},
	{"lpush lpushx rpush rpushx", description{"list", "write denyoom fast", oneKey, "list"}},
	{"lpop rpop", description{"list", "write fast", oneKey, "list"}},
	{"lmpop", description{"list", "write movablekeys", noKeys, "list"}},
	{"psubscribe punsubscribe subscribe unsubscribe", description{"pubsub", "pubsub noscript loading stale", noKeys, ""}},
	{"publish", description{"pubsub", "pubsub loading stale fast", noKeys, ""}},
	{"pubsub", description{"pubsub", "", noKeys, ""}},
	{"pubsub|channels pubsub|numpat pubsub|numsub", description{"pubsub", "pubsub loading stale", noKeys, ""}},
	{"script", description{"scripting", "", noKeys, ""}},
	{"script|exists script|flush", description{"scripting", "noscript", noKeys, "scripting"}},
	{"script|kill", description{"scripting", "noscript allow_busy", noKeys, "scripting"}},
	{"script|load", description{"scripting", "noscript stale", noKeys, "scripting"}},
	{"eval evalsha", description{"scripting", "noscript stale skip_monitor no_mandatory_keys movablekeys", noKeys, "scripting"}},
	{"eval_ro evalsha_ro", description{"scripting", "readonly noscript stale skip_monitor no_mandatory_keys movablekeys", noKeys, "scripting"}},
	{"config", description{"server", "", noKeys, ""}},
	{"config|get config|set", description{"server", "admin noscript loading stale", noKeys, ""}},
	{"command command|count command|docs command|getkeys command|info command|list", description{"server", "loading stale", noKeys, "connection"}},
	{"info", description{"server", "loading stale", noKeys, "dangerous"}},
	{"time", description{"server", "loading stale fast", noKeys, ""}},
	{"role", description{"server", "noscript loading stale fast", noKeys, "admin dangerous"}},
	{"dbsize", description{"server", "readonly fast", noKeys, "keyspace"}},
	{"flushall flushdb", description{"server", "write", noKeys, "keyspace dangerous"}},
	{"session.login", description{"session", "write denyoom noscript no_multi", oneKey, "keyspace"}},
	{"session.devices", description{"session", "readonly noscript no_multi", noKeys, "keyspace"}},
	{"session.end session.logout", description{"session", "write noscript no_multi", noKeys, "keyspace"}},
	{"sdiff sinter sunion", description{"set", "readonly", allKeys, "set"}},
	{"smembers srandmember sscan", description{"set", "readonly", oneKey, "set"}},
	{"scard sismember smismember", description{"set", "readonly fast", oneKey, "set"}},
	{"sdiffstore sinterstore sunionstore", description{"set", "write denyoom", allKeys, "set"}},
	{"sadd", description{"set", "write denyoom fast", oneKey, "set"}},
	{"spop srem", description{"set", "write fast", oneKey, "set"}},
	{"smove", description{"set", "write fast", twoKeys, "set"}},
	{"zrange zrangebyscore zrevrange zrevrangebyscore zscan", description{"sorted-set", "readonly", oneKey, "sortedset"}},
	{"zcard zcount zmscore zrank zrevrank zscore", description{"sorted-set", "readonly fast", oneKey, "sortedset"}},
	{"zremrangebyrank zremrangebyscore", description{"sorted-set", "write", oneKey, "sortedset"}},
	{"zadd zincrby", description{"sorted-set", "write denyoom fast", oneKey, "sortedset"}},
	{"zpopmax zpopmin zrem", description{"sorted-set", "write fast", oneKey, "sortedset"}},
	{"getrange", description{"string", "readonly", oneKey, "string"}},
	{"mget", description{"string", "readonly fast", allKeys, "string"}},
	{"get strlen", description{"string", "readonly fast", oneKey, "string"}},
	{"mset msetnx", description{"string", "write denyoom", keyPositions{1, -1, 2}, "string"}},
	{"psetex set setex setrange", description{"string", "write denyoom", oneKey, "string"}},
	{"append decr decrby getset incr incrby incrbyfloat setnx", description{"string", "write denyoom fast", oneKey, "string"}},
	{"getdel getex", description{"string", "write fast", oneKey, "string"}},
	{"xgroup xinfo", description{"stream", "", noKeys, ""}},
	{"xgroup|create", description{"stream", "write denyoom", keyPositions{2, 2, 1}, "stream"}},
	{"xgroup|destroy", description{"stream", "write", keyPositions{2, 2, 1}, "stream"}},
	{"xreadgroup", description{"stream", "write blocking movablekeys", noKeys, "stream"}},
	{"xack xautoclaim xclaim", description{"stream", "write fast", oneKey, "stream"}},
	{"xinfo|consumers xinfo|groups", description{"stream", "readonly", keyPositions{2, 2, 1}, "stream"}},
	{"xpending", description{"stream", "readonly", oneKey, "stream"}},
	{"watch", description{"transactions", "noscript loading stale fast allow_busy", allKeys, "transaction"}},
	{"discard multi unwatch", description{"transactions", "noscript loading stale fast allow_busy", noKeys, "transaction"}},
	{"exec", description{"transactions", "noscript loading stale skip_slowlog", noKeys, "transaction"}},
})

// sharedDescription describes several commands.
type sharedDescription struct {
	names string
	description
}

func descriptionsByName(shared []sharedDescription) map[string]description {
	all := map[string]description{}
	for _, d := range shared {
		for name := range strings.FieldsSeq(d.names) {
			all[name] = d.description
		}
	}
	return all
}
