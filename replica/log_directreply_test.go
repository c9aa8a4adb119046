package replica

import "testing"

// TestDirectReplyWithoutASession: an entry may have nothing but request ids. No client waits for it, and no node asks for a
// direct reply to it.
func TestDirectReplyWithoutASession(t *testing.T) {
	r := newRig(t, 1, nil)
	passed := RememberedRequest{Request: RequestID{1, 1}, NotAfter: r.now.Wall + 1000, Key: key("a")}
	u := &Update{Epoch: 1, Entry: Entry{Seq: 1, Requests: []RememberedRequest{passed}}, Asker: Asker{ID: 7, Token: 1}}
	r.step(2, func(s *Slot, fx *Effects) {
		s.Update(r.now, u)
		if s.Reply(fx) || len(fx.Replies) > 0 {
			t.Errorf("the backup answers with %+v", fx.Replies)
		}
	})
}

// TestRetiringPrimaryKeepsAllThatWasAnswered: the backup has answered a commit, and the primary does not know that. An earlier entry of the
// session, which the primary was to answer, is pending too.
func TestRetiringPrimaryKeepsAllThatWasAnswered(t *testing.T) {
	r := newRig(t, 1, nil)
	r.must(create("a", "v", "old"))
	r.send(set("a", "w", "1"))
	direct := set("a", "v", "new")
	direct.Asker = Asker{ID: 7, Token: 1}
	r.send(direct)
	for _, m := range r.inFlight {
		r.deliver(m)
	}
	if n := len(r.slot(2).backup.replies); n != 1 {
		t.Fatalf("the backup gives %d answers", n)
	}
	r.lose(0)
	r.claim = Claim{Epoch: 2, Primary: 2}
	r.step(1, func(s *Slot, fx *Effects) { s.Retire(r.claim, fx) })
	if v, _ := r.slot(1).table.Peek(key("a")).View().Get("v"); string(v) != "new" {
		t.Errorf("the former primary has %q of a commit that was answered", v)
	}
}
