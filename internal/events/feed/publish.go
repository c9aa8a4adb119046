package feed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/sessnode/sessnode/replica"
)

// Lister is the part of a store that this package needs. It is the same as client.Lister.
type Lister interface {
	Slots(ctx context.Context) (int, error)
	List(ctx context.Context, l *replica.List) (replica.Result, error)
}

// ErrOldNode means that a request reached a node without a feed. It matches [errors.ErrUnsupported].
var ErrOldNode = fmt.Errorf("%w: a node runs a release without notices; upgrade all nodes", errors.ErrUnsupported)

// Publish sends a message to the application's followers through the primary of the channel's slot, which keeps the order only within a
// channel. It is for clusters in which [AskBroker] returns [ErrOldBroker].
func Publish(ctx context.Context, store Lister, app, channel string, payload []byte) error {
	slots, err := store.Slots(ctx)
	if err != nil {
		return err
	}
	id := replica.RequestID{Client: rand.Uint64(), Seq: rand.Uint64() | 1}
	m := &replica.Notice{Kind: replica.NoticeMessage, Name: channel, Data: payload, Request: id}
	_, err = ask(ctx, store, app, replica.SlotOf(channel, slots), &replica.Listen{Publish: m})
	return err
}

// NoPrefix begins no id of a session or a Redis key, so that a node that takes a Listen or a Consume for a plain list finds nothing.
const NoPrefix = "\x00\xff\xff\xff"

// ask sends a Listen. Without an error the result has Heard.
func ask(ctx context.Context, store Lister, app string, slot uint32, l *replica.Listen) (replica.Result, error) {
	res, err := store.List(ctx, &replica.List{Slot: slot, App: app, Prefix: NoPrefix, After: NoPrefix, Listen: l})
	err = cmp.Or(err, res.Err())
	if err == nil && res.Heard == nil {
		err = ErrOldNode
	}
	return res, err
}
