package redis

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/internal/lua"
	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/sleep"
)

// SCRIPT KILL may reach another node or proxy than the script did. So it leaves an order in the cluster for a moment, as an empty field of a
// hash. A server that has a busy script looks for orders, and confirms them by giving their fields a value.

const (
	// scriptBusyTime is how long a script must have run before it can be killed, which spares the application's ordinary scripts. It is also
	// the interval at which a server with such a script looks for orders.
	scriptBusyTime = 100 * time.Millisecond
	// killOrderTime is how long SCRIPT KILL leaves its order. If its server fails, the order expires after killOrderTTL.
	killOrderTime = 5 * scriptBusyTime
	killOrderTTL  = 4 * killOrderTime
	killOrdersKey = "script-kill"
)

// scriptRun is one run of a script.
type scriptRun struct {
	clock   lua.Clock
	app     string
	started time.Time
	cancel  context.CancelFunc // cancel ends the run's waits for other nodes. It is nil if there can be none.
}

// scriptRuns has the scripts that are running on a server.
type scriptRuns struct {
	due chan struct{} // due wakes followKillOrders.

	mu  sync.Mutex // mu guards all.
	all map[*scriptRun]struct{}
}

func newScriptRuns() *scriptRuns {
	return &scriptRuns{due: make(chan struct{}, 1), all: map[*scriptRun]struct{}{}}
}

func (s *scriptRuns) add(run *scriptRun) {
	s.mu.Lock()
	s.all[run] = struct{}{}
	s.mu.Unlock()
	background.Signal(s.due)
}

// remove ends the time in which a run can be killed.
func (s *scriptRuns) remove(run *scriptRun) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, run)
}

// busyApps returns the applications that have a busy script, and whether any script is running.
func (s *scriptRuns) busyApps() (apps []string, isRunning bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for run := range s.all {
		if time.Since(run.started) >= scriptBusyTime && !slices.Contains(apps, run.app) {
			apps = append(apps, run.app)
		}
	}
	return apps, len(s.all) > 0
}

// kill kills the busy scripts of an application, and reports whether there was one.
func (s *scriptRuns) kill(app string) (killed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for run := range s.all {
		if run.app != app || time.Since(run.started) < scriptBusyTime {
			continue
		}
		killed = true
		if run.clock.Kill(); run.cancel != nil {
			run.cancel()
		}
	}
	return killed
}

// killScript is SCRIPT KILL. Unlike in Redis it also ends a script that has written, because the writes are not stored yet. The scripts of
// this server are killed even if the cluster cannot store the order.
func killScript(c *conn, r *request) {
	s, order := c.server, string(newToken())
	killed := s.scriptRuns.kill(r.app)
	ctx, cancel := context.WithTimeout(c.ctx, killOrderTTL)
	defer cancel()
	err := r.onKillOrders(ctx, func(v *value) {
		v.setField(order, nil)
		v.expire(v.now+killOrderTTL.Milliseconds(), expiryRelative)
	})
	for range killOrderTime / scriptBusyTime {
		sleep.For(ctx, scriptBusyTime)
		killed = s.scriptRuns.kill(r.app) || killed
	}
	if err == nil {
		err = r.onKillOrders(ctx, func(v *value) {
			confirmation, _ := v.field(order)
			killed = killed || len(confirmation) > 0
			v.deleteFields([][]byte{[]byte(order)})
		})
	}
	switch {
	case killed:
		r.reply.ok()
	case err != nil:
		r.reply.fail("ERR no script is busy on this server, and the other nodes and proxies could not be asked: " + err.Error())
	default:
		r.reply.fail("NOTBUSY No scripts in execution right now.")
	}
}

// followKillOrders carries out the orders of SCRIPT KILL until ctx is done.
func (s *Server) followKillOrders(ctx context.Context) {
	for range background.Received(ctx, s.scriptRuns.due) {
		sleep.For(ctx, scriptBusyTime)
		apps, isRunning := s.scriptRuns.busyApps()
		// After an error the next round tries again.
		_ = forAll(apps, func(app string) error { return s.killIfOrdered(ctx, app) })
		if isRunning {
			background.Signal(s.scriptRuns.due)
		}
	}
}

func (s *Server) killIfOrdered(ctx context.Context, app string) error {
	ctx, cancel := context.WithTimeout(ctx, killOrderTime)
	defer cancel()
	f, err := s.find(ctx, name{app, model.RecordDatabase, killOrdersKey}, nil)
	if err != nil || !s.valueOf(&f, time.Now()).exists() || !s.scriptRuns.kill(app) {
		return err
	}
	r := &request{conn: &conn{server: s, reads: connReads{total: &s.reads}}, command: commands["script"], app: app}
	return r.onKillOrders(ctx, func(v *value) {
		for order := range maps.Collect(v.fields()) {
			v.setField(order, []byte{1})
		}
	})
}

// onKillOrders changes the orders of the request's application. No session rule applies to them.
func (r *request) onKillOrders(ctx context.Context, apply func(v *value)) error {
	return r.conn.server.write(ctx, name{r.app, model.RecordDatabase, killOrdersKey}, nil, &step{by: r, access: writes, apply: apply})
}
