package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/internal/redis/rulereport"
	"github.com/sessnode/sessnode/redis"
	"github.com/sessnode/sessnode/replica"
)

// ErrNoRules means that the nodes which have answered cannot tell their rules.
var ErrNoRules = errors.New("the nodes are too old for -redis-rules cluster: upgrade them to v0.7, or repeat their -redis-sessions and -redis-rules here")

// Rules asks all members for their rules for Redis keys. While the members differ, it takes the rules that most of them have. Members
// without any count only if no member has some.
func Rules(ctx context.Context, c *client.Client) (rules flagvalue.RedisRules, err error) {
	answers := AskAll[rulereport.Settings](ctx, c, rulereport.SettingsCommand, "")
	all := Values(answers)
	if len(all) == 0 {
		return rules, whyNoRules(answers)
	}
	var chosen rulereport.Settings
	votes := map[uint32]int{}
	for _, s := range all {
		if s.IsEmpty() {
			continue
		}
		votes[s.Digest]++
		if votes[s.Digest] > votes[chosen.Digest] {
			chosen = s
		}
	}
	if err := rules.Adopt(chosen); err != nil {
		return rules, fmt.Errorf("this release cannot read the nodes' rules, so upgrade it to theirs: %w", err)
	}
	return rules, nil
}

// RulesInUse returns each set of rules that a member, or a running proxy of an application, was given. It fails with
// errors.ErrUnsupported if the nodes are too old to tell.
func RulesInUse(ctx context.Context, c *client.Client, app string) (all []redis.Rules, err error) {
	answers := AskAll[rulereport.InUse](ctx, c, rulereport.SettingsCommand, app)
	if len(Values(answers)) == 0 {
		if err := whyNoRules(answers); !errors.Is(err, ErrNoRules) {
			return nil, err
		}
		return nil, errors.ErrUnsupported
	}
	isKnown := map[uint32]bool{}
	for _, answer := range Values(answers) {
		for _, s := range append(answer.OfProxies, answer.Settings) {
			if s.IsEmpty() || isKnown[s.Digest] {
				continue
			}
			isKnown[s.Digest] = true
			var rules flagvalue.RedisRules
			if err := rules.Adopt(s); err != nil {
				return nil, fmt.Errorf("this release cannot read the rules of a node or proxy, so upgrade it to theirs: %w", err)
			}
			all = append(all, rules.Rules)
		}
	}
	return all, nil
}

// IsUnknownCommand reports whether a node has refused an admin command as an earlier release does. The refusal depends on the key.
func IsUnknownCommand(err error) bool {
	return errors.Is(err, replica.ErrForbidden) || errors.Is(err, replica.ErrBadRequest)
}

func whyNoRules[T any](answers []Reply[T]) (err error) {
	for _, a := range answers {
		if IsUnknownCommand(a.Err) {
			return ErrNoRules
		}
		err = a.Err
	}
	return fmt.Errorf("no node has told its rules: %w", cmp.Or(err, replica.ErrUnavailable))
}
