package redischeck

import "fmt"

// slowType describes the commands that sessnode answers from the whole key, although Redis needs only a part of it.
type slowType struct {
	// usageMin is the memory in Redis from which these commands take milliseconds. It stands for a few thousand short members.
	usageMin int64
	name     string
	commands string
}

// slowTypes lacks hashes, whose commands load no more than they return.
var slowTypes = map[string]slowType{
	"set":  {256 << 10, "set", "SPOP, SRANDMEMBER, SMOVE and SINTER"},
	"zset": {256 << 10, "sorted set", "the commands on ranges and ranks, such as ZRANGE, ZCOUNT and ZREMRANGEBYSCORE,"},
	"list": {64 << 10, "list", "the commands that push, pop, trim or read a range"},
}

// checkCost warns of a key that is large enough to make some commands slow. usage is the reply to MEMORY USAGE.
func (c *checker) checkCost(k key, usage Reply) {
	if slow, ok := slowTypes[k.kind]; ok && number(usage.Text) >= slow.usageMin {
		const advice = "%s load the whole of a large %s, which takes about 1 ms for every 1,000 members: keep it on Redis if requests often use them"
		c.note(k, Warning, "cost", fmt.Sprintf(advice, slow.commands, slow.name))
	}
}
