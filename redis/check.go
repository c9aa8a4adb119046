package redis

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/events/event"
	"github.com/sessnode/sessnode/internal/redis/redischeck"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/keyspace"
	"github.com/sessnode/sessnode/redis/internal/protocol"
	"github.com/sessnode/sessnode/redis/internal/rules"
)

// Check reports what of the source would not work on a server with the given rules, and changes nothing. It serves the command
// `sessnode check`; other programs should read that command's JSON. Afterwards the source can only be closed.
func (s *Source) Check(ctx context.Context, with Rules, options redischeck.Options) (*redischeck.Report, error) {
	source := redischeck.Source{Info: s.about, IsCluster: s.about.isCluster(), Database: s.database}
	source.RoundTrip = func(ctx context.Context, commands ...[]string) ([]redischeck.Reply, error) {
		replies, err := s.roundTrip(ctx, commands...)
		if err != nil {
			return nil, s.failed(err)
		}
		return checkReplies(replies), nil
	}
	return redischeck.Run(ctx, source, redischeck.Target{
		Command: supportOf, StoredBytes: importedBytes, Databases: databases, KeyEvents: keyEventsFlags + vacuousFlags,
		HasType: func(kind string) bool { return readCommands[kind] != "" },
		Rule:    with.set.Describe, Named: with.set.Uses, KindFor: rules.KindFor,
		ItemsMax: protocol.ReceivedListMax, KeyBytesMax: event.KeyLenMax,
	}, options)
}

func checkReplies(replies []protocol.Received) []redischeck.Reply {
	all := make([]redischeck.Reply, len(replies))
	for i, r := range replies {
		tooLong := errors.Is(r.Err, protocol.ErrTooLong)
		all[i] = redischeck.Reply{Text: string(r.Text), List: checkReplies(r.List), Refused: r.Err != nil && !tooLong, TooLong: tooLong}
	}
	return all
}

// supportOf looks up a name such as "get" or "client|id" in the command table.
func supportOf(fullName string) redischeck.Command {
	name, sub, hasSub := strings.Cut(fullName, "|")
	if strings.HasPrefix(name, "x") { // The stream commands in the table serve only the stream of session events.
		return redischeck.Command{Remedy: streamRemedy}
	}
	cmd := commands[name]
	_, knowsSub := subcommands[name][sub]
	return redischeck.Command{
		Supported: cmd != nil && (!hasSub || knowsSub),
		Writes:    descriptions[name].has("write"),
		IsProbe:   slices.Contains(probes, name) || slices.Contains(probes, fullName),
		Remedy:    cmp.Or(remedies[fullName], remedies[name], "sessnode lacks this command: "+defaultRemedy),
	}
}

// importedBytes is [redischeck.Target.StoredBytes]. It encodes a key as an import does.
func importedBytes(database int, key, kind string, items []string) (size int, err error) {
	e, reply := entry{key: key, value: datatype.Value{Kind: kind}}, protocol.Received{}
	if kind == datatype.String {
		reply.Text = []byte{}
	}
	for _, item := range items {
		reply.List = append(reply.List, protocol.Received{Text: []byte(item)})
	}
	if e.take(reply, -1); e.err != nil {
		return 0, e.err
	}
	n := keyspace.Name{Database: database, Key: key}
	for _, c := range append(e.value.Changes(true), n.KeyChanges(n.Session(0))...) {
		size += len(c.Name) + len(c.Value)
	}
	return size, nil
}
