package report

import "github.com/sessnode/sessnode/bench/peers/internal/format"

// targets returns all targets, in the report's order.
func targets() []Target {
	return []Target{
		bound("idle, CPU time of a node in each second", "remote", Due(0), ServersCPU, 5, 0, 3, " ms"),
		dueCPU(1_000),
		dueCPU(3_000),
		most("1,000 changes/s, p99, remote / Redis", "remote", "redis", Due(1_000), P99, 1, 0),
		most("3,000 changes/s, p99, remote / Redis", "remote", "redis", Due(3_000), P99, 1, 0),
		loginRate(),
		most("login, 64 callers, CPU time, remote / Redis", "remote", "redis", "login-64", CPU, 1, 0),
		least("cart, 64 callers, remote / Redis", "remote", "redis", "cart-64", Rate, 1.5, 2.5),
		least("cart, 512 callers, remote / Redis", "remote", "redis", "cart-512", Rate, 2, 4),
		least("cart, 64 callers, go-redis on sessnode / on Redis", "front", "redis", "cart-64", Rate, 1, 0),
		least("cart, 512 callers, go-redis on sessnode / on Redis", "front", "redis", "cart-512", Rate, 1.5, 0),
		most("1,000 changes/s, p99, go-redis on sessnode / on Redis", "front", "redis", Due(1_000), P99, 1, 0),
		scriptOverIncr(),
		pairOverScript(),
		least("cart, 64 callers, embedded, routed / Redis", "embedded-routed", "redis", "cart-64", Rate, 3, 5),
		overTomcat(),
		most("CPU per request, 64 callers, remote / Redis", "remote", "redis", "cart-64", CPU, 0.75, 0.5),
		most("CPU per request, 64 callers, embedded, routed / Redis", "embedded-routed", "redis", "cart-64", CPU, 0.4, 0.25),
		most("bytes per request, remote / Redis", "remote", "redis", "cart-64", Bytes, 1./10, 1./20),
		most("bytes per request, embedded / Redis", "embedded", "redis", "cart-64", Bytes, 1./20, 1./40),
		most("bytes per request, embedded, routed / Redis", "embedded-routed", "redis", "cart-64", Bytes, 1./20, 1./40),
		most("one caller, p50, remote / Redis", "remote", "redis", "cart-1", P50, 3, 2),
		most("one caller, p50, embedded, routed / Redis", "embedded-routed", "redis", "cart-1", P50, 1.3, 1),
		bound("browse, embedded, slot local: p50", "embedded-routed", "browse-1", P50, 2, 0.5, 1, " µs"),
		bound("browse, embedded, slot local: bytes on the network", "embedded-routed", "browse-1", Bytes, 1, 0, 1, ""),
		// The margin is for the node's background allocations, which do not belong to a request.
		bound("browse, embedded, slot local: allocations", "embedded-routed", "browse-1", Allocs, 1.05, 0.05, 1, ""),
		nodes(),
		most("memory of a 1 KiB session and copy, live / Redis", "embedded", "redis", Memory, LiveBytes, 1, 0),
		most("memory of a 1 KiB session and copy, resident, remote / Redis", "remote", "redis", Memory, ResidentBytes, 1.2, 1),
		most("memory of a 1 KiB session and copy, resident, embedded / Redis", "embedded", "redis", Memory, ResidentBytes, 1.2, 1),
		bound("GC pause p99, 1,000,000 sessions, remote", "remote", Million, PauseP99, 1, 0, 1000, " ms"),
		bound("GC pause p99, 1,000,000 sessions, embedded", "embedded", Million, PauseP99, 1, 0, 1000, " ms"),
		bound("first success after kill -9, median", "remote", Failover, Median, 0.5, 0.25, 1e6, " s"),
		bound("first success after kill -9, worst of 50", "remote", Failover, Worst, 1.6, 0, 1e6, " s"),
		spread("p99 / p50 at 512 callers, remote", "remote", "cart-512", P99, P50, 3),
		spread("p99 / p50 at 512 callers, embedded, routed", "embedded-routed", "cart-512", P99, P50, 3),
		bound("longest of all at 512 callers, remote", "remote", "cart-512", Longest, 0.5, 0, 1e6, " s"),
		bound("longest of all at 512 callers, embedded, routed", "embedded-routed", "cart-512", Longest, 0.5, 0, 1e6, " s"),
	}
}

func dueCPU(rate int) Target {
	return most(format.Whole(float64(rate))+" changes/s, servers' CPU time, remote / Redis", "remote", "redis", Due(rate), ServersCPU, 1.5, 1)
}

func loginRate() Target {
	return least("login, 64 callers, remote / Redis", "remote", "redis", "login-64", Rate, 1, 0)
}

// overTomcat compares with the faster of Tomcat's two modes.
func overTomcat() Target {
	return Target{Name: "cart over HTTP, embedded, routed / Tomcat", Limit: 2.5, Moonshot: 4, Unit: " ×", value: func(r *Results) (float64, bool) {
		ours, ok := r.Get("http-routed", "cart-64", Rate)
		routed, okRouted := r.Get("tomcat-routed", "cart-64", Rate)
		anywhere, okAnywhere := r.Get("tomcat", "cart-64", Rate)
		return ours / max(routed, anywhere), ok && okRouted && okAnywhere
	}}
}

func scriptOverIncr() Target {
	return Target{Name: "counter, 64 callers, go-redis on sessnode, script / INCR", Limit: 0.5, Unit: " ×",
		value: quotient(place{"front", "script-64", Rate}, place{"front", "incr-64", Rate})}
}

func pairOverScript() Target {
	return Target{Name: "script, 1 caller, go-redis on sessnode, two keys / one", Limit: 1. / 3, Unit: " ×",
		value: quotient(place{"front", "pair-1", Rate}, place{"front", "script-1", Rate})}
}

func nodes() Target {
	return Target{Name: "CPU per request at a fixed rate, 15 nodes / 3", AtMost: true, Limit: 1.6, Moonshot: 1.2, Unit: " ×",
		value: quotient(place{"remote", Nodes(15), CPU}, place{"remote", Nodes(3), CPU})}
}
