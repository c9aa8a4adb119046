package report

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestManagerVerdicts(t *testing.T) {
	var r Results
	r.Add(OurManager, "tomcats-2", Figures{Rate: 200, ServerBytes: 1000})
	r.Add(OurManager, "tomcats-4", Figures{Rate: 200, ServerBytes: 1200, Wrong: 1})
	r.Add(OurManager, "tomcats-2-sticky", Figures{Rate: 300, ServerBytes: 1000})
	r.Add(OurManager, "tomcats-4-sticky", Figures{Rate: 299, ServerBytes: 1000})
	for _, other := range []string{"tomcat-backup", "tomcat-delta"} {
		for workload, rate := range map[string]float64{"tomcats-2": 100, "tomcats-4": 50, "tomcats-2-sticky": 300, "tomcats-4-sticky": 300} {
			r.Add(other, workload, Figures{Rate: rate})
		}
	}
	verdicts := func() (all []Verdict) {
		for _, j := range r.judge(managerTargets()) {
			all = append(all, j.Verdict)
		}
		return all
	}
	if diff := cmp.Diff([]Verdict{Absent, Absent, Met, Missed, Missed, Met, Missed, Absent, Absent}, verdicts()); diff != "" {
		t.Errorf("without Redisson: %s", diff)
	}
	r.Add("tomcat-redisson", "tomcats-2", Figures{Rate: 10})
	r.Add("tomcat-redisson", "tomcats-4", Figures{Rate: 101})
	if diff := cmp.Diff([]Verdict{Met, Missed}, verdicts()[:2]); diff != "" {
		t.Errorf("with Redisson: %s", diff)
	}
}
