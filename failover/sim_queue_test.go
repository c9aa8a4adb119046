package failover_test

import "time"

// event is a function to run or a message to deliver.
type event struct {
	at     time.Duration
	seq    uint64 // orders events of the same moment
	run    func()
	parcel *parcel
}

func (e *event) before(f *event) bool { return e.at < f.at || e.at == f.at && e.seq < f.seq }

// events is a heap in which each element has four children. Sifting a binary heap took most of the simulator's time.
type events struct {
	heap []event
	seq  uint64
}

func (q *events) add(e event) {
	q.seq++
	e.seq = q.seq
	q.heap = append(q.heap, e)
	i := len(q.heap) - 1
	for i > 0 {
		parent := (i - 1) / 4
		if !e.before(&q.heap[parent]) {
			break
		}
		q.heap[i] = q.heap[parent]
		i = parent
	}
	q.heap[i] = e
}

// next removes and returns the first event if it is due.
func (q *events) next(end time.Duration) (first event, ok bool) {
	if len(q.heap) == 0 || q.heap[0].at > end {
		return event{}, false
	}
	first = q.heap[0]
	last := len(q.heap) - 1
	moved := q.heap[last]
	q.heap[last] = event{}
	q.heap = q.heap[:last]
	if last > 0 {
		q.sink(moved)
	}
	return first, true
}

// sink inserts an event at the top.
func (q *events) sink(e event) {
	i := 0
	for {
		least, n := -1, len(q.heap)
		for child := 4*i + 1; child < min(4*i+5, n); child++ {
			if least < 0 || q.heap[child].before(&q.heap[least]) {
				least = child
			}
		}
		if least < 0 || !q.heap[least].before(&e) {
			break
		}
		q.heap[i] = q.heap[least]
		i = least
	}
	q.heap[i] = e
}
