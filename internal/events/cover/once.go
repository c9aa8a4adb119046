package cover

import "math/rand/v2"

// Once asks one node after another until the answers have listed every slot, or ask returns false. ask sends a request to the primary of
// its anchor, and returns the slots that this node serves. The first anchor is random, so that no node is always the last.
func Once(slots int, ask func(anchor uint32) (served []uint32, goOn bool)) {
	covered, from := make([]bool, slots), rand.IntN(slots)
	for i := range slots {
		anchor := (from + i) % slots
		if covered[anchor] {
			continue
		}
		served, goOn := ask(uint32(anchor))
		if !goOn {
			return
		}
		for _, slot := range served {
			if int(slot) < slots {
				covered[slot] = true
			}
		}
	}
}
