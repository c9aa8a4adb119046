package bench

import (
	"fmt"
	"time"

	"github.com/sessnode/sessnode/bench/internal/meter"
)

// Busy is the CPU time used during a run, in cores. It is zero on systems other than Linux.
type Busy struct {
	Nodes  float64 `json:"nodes"`
	Load   float64 `json:"load"`   // this process
	Others float64 `json:"others"` // all other processes: if it is high, latencies mean little
}

// cpuTimes holds readings of CPU time, in seconds. A node's time counts once its process has exited.
type cpuTimes struct{ all, load, nodes float64 }

func readCPUTimes() cpuTimes {
	load, nodes := meter.OwnSeconds()
	return cpuTimes{meter.MachineSeconds(), load, nodes}
}

// since returns the CPU time used since before, in cores.
func (t cpuTimes) since(before cpuTimes, span time.Duration) Busy {
	cores := func(seconds float64) float64 { return hundredths(max(0, seconds) / span.Seconds()) }
	load, nodes := t.load-before.load, t.nodes-before.nodes
	return Busy{Nodes: cores(nodes), Load: cores(load), Others: cores(t.all - before.all - load - nodes)}
}

// String returns the figures in one line.
func (b Busy) String() string {
	return fmt.Sprintf("cores used: %.2f by the nodes, %.2f by the load, %.2f by others", b.Nodes, b.Load, b.Others)
}
