package seeds

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// SRVPrefix marks a seed that names SRV records.
const SRVPrefix = "srv+"

// Resolver is the part of *net.Resolver that a Directory uses.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

const (
	// lookUpTimeout bounds the lookup of one name. A resolver waits 5 s for a silent name server before it asks the next, and
	// tries several domains.
	lookUpTimeout = 30 * time.Second
	// addressesMax bounds the addresses that all names together resolve to; the rest are ignored.
	addressesMax = 1024
)

// Directory resolves the entries of a join list. It keeps the last addresses of a name that no longer resolves. It is safe for
// concurrent use.
type Directory struct {
	resolver Resolver
	join     []string

	mu      sync.Mutex               // mu guards the rest.
	found   map[string][]string      // found holds the numeric addresses, by element of join.
	errs    map[string]error         // errs holds the errors of the last lookup, by element of join.
	stale   map[string]bool          // stale marks the elements of join whose last lookup has found nothing.
	running map[string]chan struct{} // running has a channel for each lookup in flight, which is closed at its end.
}

// NewDirectory returns a directory for a join list. No name is resolved before [Directory.Refresh].
func NewDirectory(resolver Resolver, join []string) *Directory {
	return &Directory{
		resolver: resolver, join: join,
		found: map[string][]string{}, errs: map[string]error{}, stale: map[string]bool{}, running: map[string]chan struct{}{},
	}
}

// Refresh resolves every name again, each in its own goroutine in tasks, so that an unresponsive name server delays only its own
// names. It returns after wait at the latest; slower answers are kept for the next call.
func (d *Directory) Refresh(ctx context.Context, tasks *sync.WaitGroup, wait time.Duration) {
	d.mu.Lock()
	for _, seed := range d.join {
		if d.running[seed] == nil && !IsNumeric(seed) {
			ended := make(chan struct{})
			d.running[seed] = ended
			tasks.Go(func() {
				defer close(ended)
				d.lookUpOne(ctx, seed)
			})
		}
	}
	pending := slices.Collect(maps.Values(d.running))
	d.mu.Unlock()
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for _, ended := range pending {
		select {
		case <-ended:
		case <-waiting.Done():
			return
		}
	}
}

func (d *Directory) lookUpOne(ctx context.Context, seed string) {
	ctx, cancel := context.WithTimeout(ctx, lookUpTimeout)
	defer cancel()
	found, err := lookUp(ctx, d.resolver, seed)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.running, seed)
	d.stale[seed] = err != nil && len(found) == 0
	if !d.stale[seed] {
		d.found[seed] = found
	}
	d.errs[seed] = err
}

// Addresses returns what a seed last resolved to, or nothing if it never has.
func (d *Directory) Addresses(seed string) []string {
	if IsNumeric(seed) {
		return []string{seed}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.found[seed]
}

// All returns the addresses of all seeds, sorted and without duplicates.
func (d *Directory) All() []string { return d.addressesOf(d.join) }

// Current is All without the last addresses of names that no longer resolve. Other machines may have those by now.
func (d *Directory) Current() []string {
	d.mu.Lock()
	resolving := slices.DeleteFunc(slices.Clone(d.join), func(seed string) bool { return d.stale[seed] })
	d.mu.Unlock()
	return d.addressesOf(resolving)
}

func (d *Directory) addressesOf(seeds []string) []string {
	var all []string
	for _, seed := range seeds {
		all = append(all, d.Addresses(seed)...)
	}
	slices.Sort(all)
	all = slices.Compact(all)
	return all[:min(len(all), addressesMax)]
}

// Err joins the errors of the last lookups.
func (d *Directory) Err() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var errs []error
	for _, seed := range d.join {
		errs = append(errs, d.errs[seed])
	}
	return errors.Join(errs...)
}

// Unresolved returns the seeds whose last lookup has failed.
func (d *Directory) Unresolved() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(d.join), func(seed string) bool { return d.errs[seed] == nil })
}

// IsNumeric reports whether an address needs no lookup.
func IsNumeric(addr string) bool {
	_, err := netip.ParseAddrPort(addr)
	return err == nil
}

// lookUp resolves one seed. With an error it still returns the addresses that it found.
func lookUp(ctx context.Context, resolver Resolver, seed string) ([]string, error) {
	service, ok := strings.CutPrefix(seed, SRVPrefix)
	if !ok {
		host, port, err := net.SplitHostPort(seed)
		if err != nil {
			return nil, err
		}
		return lookUpHost(ctx, resolver, host, port)
	}
	_, records, err := resolver.LookupSRV(ctx, "", "", service)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", seed, err)
	}
	var all []string
	var errs []error
	for _, r := range records {
		found, err := lookUpHost(ctx, resolver, strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port)))
		all, errs = append(all, found...), append(errs, err)
	}
	return all, errors.Join(errs...)
}

func lookUpHost(ctx context.Context, resolver Resolver, host, port string) ([]string, error) {
	ips, err := resolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, fmt.Errorf("look up %s: %w", host, err)
	}
	var all []string
	for _, ip := range ips {
		all = append(all, net.JoinHostPort(ip.Unmap().String(), port))
	}
	return all, nil
}
