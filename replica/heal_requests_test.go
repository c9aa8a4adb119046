package replica

import "testing"

// An offer breaks off after its request ids, and before its sessions. The retry of a logout that ran on the other side must then take effect
// here, and not be answered from memory.
func TestRetryAfterABrokenOfferTakesEffect(t *testing.T) {
	s := newSplit(t, nil, create("s", "v", "old"))
	logout := s.withRequestID(1, destroy("s"))
	s.onLoser(func() { s.must(logout) })
	s.heal()
	for isCut := false; !isCut; {
		m := s.inFlight[0]
		s.inFlight = s.inFlight[1:]
		offer, ok := m.msg.(*Offer)
		isCut = ok && len(offer.Parts) > 0
		if !isCut {
			s.deliver(m)
		}
	}
	s.primary().Part(func(Boot) bool { return true })
	s.must(logout)
	s.wantStatus(s.read(&Load{Key: key("s")}), StatusDestroyed)
}
