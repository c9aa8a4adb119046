package rounds

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

const (
	sitePool    = "site"
	siteCallers = 64
	siteShare   = 2       // times the plan's Span
	siteStep    = 200_000 // sessions that are created between two lines of progress
	siteSample  = 5_000   // sessions that are verified after the last request; requests pick at random, so the first are a fair sample
	// siteBytes is the memory that a session needs in any product: two copies, with overhead and headroom.
	siteBytes = 5_500
)

// siteWorkload is a workload of PartSite.
type siteWorkload struct {
	report.Label
	times   int // the plan's SiteSessions
	storage stand.Storage
}

func siteWorkloads() []siteWorkload {
	text := fmt.Sprintf("sessions of 2 KiB, picked at random by %d callers; one request in five changes an attribute", siteCallers)
	return []siteWorkload{
		{report.Label{Name: report.Site, Text: text}, 1, stand.InMemory},
		{report.Label{Name: report.SiteDisk, Text: "the same with disks"}, 1, stand.OnDisk},
		{report.Label{Name: report.SiteLarge, Text: "ten times the sessions, without disks"}, 10, stand.InMemory},
		{report.Label{Name: report.SiteLargeDisk, Text: "ten times the sessions, with disks"}, 10, stand.OnDisk},
	}
}

// SiteLabels returns the workloads of PartSite.
func SiteLabels() (labels []report.Label) {
	for _, w := range siteWorkloads() {
		labels = append(labels, w.Label)
	}
	return labels
}

// site measures many sessions that are each visited now and then. The large workloads get one round, because most of their time goes
// into creating sessions.
func (p Plan) site(ctx context.Context, keep Keep) error {
	type turn struct {
		w siteWorkload
		m siteMode
	}
	var turns []turn
	for _, w := range siteWorkloads() {
		if !p.runsSite(w) {
			continue
		}
		rounds := p.Rounds
		if w.times > 1 {
			rounds = 1
		}
		for _, m := range slices.Repeat(p.siteModes(), rounds) {
			turns = append(turns, turn{w, m})
		}
	}
	var errs []error
	began := time.Now()
	for i, t := range turns {
		p.Say("%s, %d of %d, after %v: %s", t.w.Name, i+1, len(turns), time.Since(began).Round(time.Second), t.m.Text)
		if err := p.siteOn(ctx, t.m, t.w, keep); err != nil {
			p.Say("  ! %v", err)
			errs = append(errs, fmt.Errorf("%s, %s: %w", t.w.Name, t.m.Name, err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}

// runsSite reports whether the plan selects a workload, and the machine has the memory for it.
func (p Plan) runsSite(w siteWorkload) bool {
	if !slices.Contains(p.Workloads, w.Name) && (p.Workloads != nil || w.times > 1 && !p.SiteLarge) {
		return false
	}
	if needed, free := float64(w.times*p.SiteSessions*siteBytes), availableBytes(); free > 0 && free < needed {
		text := fmt.Sprintf("Skipped %s: it needs %.1f GB of memory, and %.1f GB are available; lower -site-sessions",
			w.Name, needed/1e9, free/1e9)
		p.Say("%s", text)
		p.Note(text)
		return false
	}
	return true
}

// siteOn measures one workload on new servers.
func (p Plan) siteOn(ctx context.Context, m siteMode, w siteWorkload, keep Keep) error {
	if p.SiteWarm, m.variant.Slack = p.siteTimes(m, w); m.released {
		p = p.ofRelease()
	}
	s, end, err := p.begin(ctx, productNamed(m.product), stand.Options{Storage: w.storage, Profiles: p.Profiles != "", Variant: m.variant})
	defer end()
	if err != nil {
		return err
	}
	sessions := w.times * p.SiteSessions
	if err := s.fillSite(ctx, sessions); err != nil {
		return err
	}
	f, err := s.siteTurn(ctx, m.Name+"-"+w.Name)
	if err != nil {
		return err
	}
	f[report.Sessions], f[report.ResidentBytes] = float64(sessions), residentBytes(pids(s.stand.Processes()))/float64(2*sessions)
	p.Say("  %-14s %6.0f/s  p99 %6.0f us  servers %5.1f us  all %5.1f us  %5.0f bytes per copy  %.0f wrong  %.0f failed  others %.2f cores",
		m.Name, f[report.Rate], f[report.P99], f[report.ServerCPU], f[report.CPU], f[report.ResidentBytes], f[report.Wrong],
		f[report.Failed], f[report.Others])
	keep(m.Name, w.Name, f)
	if f[report.Wrong] > 0 {
		return fmt.Errorf("%w to %.0f requests", load.ErrWrong, f[report.Wrong])
	}
	return s.verifySample(ctx)
}

// fillSite creates the sessions as fast as the product takes them.
func (s *site) fillSite(ctx context.Context, sessions int) error {
	if err := s.generators.open(sitePool, load.Visit, sessions); err != nil {
		return err
	}
	began := time.Now()
	for from := 0; from < sessions; from += siteStep {
		to := min(from+siteStep, sessions)
		if err := errors.Join(s.generators.extend(load.Span{Pool: sitePool, From: from, To: to, Bulk: true}), ctx.Err()); err != nil {
			return err
		}
		s.plan.Say("  created %d of %d sessions in %v", to, sessions, time.Since(began).Round(time.Second))
	}
	return s.generators.know(sitePool)
}

// siteTurn runs the load without a pause between warm-up and measurement, so that the work that requests leave for later counts.
func (s *site) siteTurn(ctx context.Context, name string) (report.Figures, error) {
	s.plan.Say("  warming up for %v", s.plan.SiteWarm.Round(time.Second))
	job, span := load.Job{Kind: load.KindSite, Pool: sitePool, Turn: load.AtRandom}, siteShare*s.plan.Span
	if s.plan.Profiles != "" {
		job.Profile = filepath.Join(s.plan.Profiles, name)
	}
	counts, used, err := s.runProfiled(ctx, s.generators, siteCallers, job, s.plan.SiteWarm, span)
	for _, fault := range counts.Faults {
		s.plan.Say("  ! %s", fault)
	}
	f := figures(counts, used, len(s.generators.lines))
	f[report.ServerCPU] = used.servers * 1e6 / max(1, float64(counts.Requests))
	delete(f, report.Allocs)
	return f, errors.Join(err, s.stand.Processes().Died())
}

// verifySample is verify for siteSample sessions.
func (s *site) verifySample(ctx context.Context) error {
	all := s.generators.pools[sitePool]
	sample := &pool{board: all.board, ids: all.ids[:min(siteSample, len(all.ids))]}
	wrong, err := s.generators.verifySpan(load.Span{Pool: sitePool, To: len(sample.ids)})
	if err != nil {
		return err
	}
	if len(wrong) > 0 {
		return fmt.Errorf("%w: %d of %d sessions, such as %s", load.ErrWrong, len(wrong), len(sample.ids), wrong[0])
	}
	return s.copies(ctx, sample, len(all.ids))
}
