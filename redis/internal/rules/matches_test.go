package rules

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/sessnode/sessnode/internal/redis/rulereport"
)

func TestReportOfManyApplicationsFitsAndKeepsItsSums(t *testing.T) {
	const apps = 2 * applicationsMax
	a := NewAdvisor(expressWith(t, "limit:1"), nil)
	var writers sync.WaitGroup
	for i := range apps {
		writers.Go(func() {
			a.NoteWrite(Write{App: fmt.Sprint(i), Key: "sess:" + strings.Repeat("a", 32), IsNew: true})
		})
	}
	writers.Wait()
	if got := len(a.Matches().Applications); got != applicationsMax {
		t.Errorf("got %d applications, want %d", got, applicationsMax)
	}
	document := a.Matches().Encode()
	var got rulereport.Report
	if err := json.Unmarshal([]byte(document), &got); err != nil || len(document) > rulereport.ReportBytesMax {
		t.Fatalf("got %d bytes: %v", len(document), err)
	}
	if !got.OmitsApplications || len(got.Applications) < 50 || got.Libraries[0].Sessions != apps {
		t.Errorf("got %d applications, omitted: %v, and the sums %+v", len(got.Applications), got.OmitsApplications, got.Libraries)
	}
}
