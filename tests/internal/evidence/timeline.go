package evidence

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/tests/internal/cluster"
	"github.com/qdrant-shepherd/shepherd/tests/internal/ledger"
)

const (
	// rowLength is the time of one row of a timeline.
	rowLength = 10 * time.Second
	// leastIdle is the share of the processor time below which the nodes had none to spare.
	leastIdle = 0.03
)

// Timeline prints what became of a ledger's stream over time, beside the pods and the nodes' idle CPU, if the test fails.
// Call it when the ledger has started.
func (c *Collector) Timeline(t testing.TB, l *ledger.Ledger) {
	var samples []cpuSample
	var sampling sync.WaitGroup
	if c.cluster.NodesAreContainers() {
		sampling.Go(func() { samples = sampleCPU(t.Context(), c.cluster) })
	}
	t.Cleanup(func() {
		sampling.Wait()
		if t.Failed() {
			t.Logf("the timeline of the ledger's stream:\n%s", timeline(l.Periods(rowLength), c.history.podChanges(), samples))
		}
	})
}

type cpuSample struct {
	at time.Time
	cluster.CPUTime
}

// sampleCPU takes a sample for each row until the context ends. A node that does not answer leaves a gap.
func sampleCPU(ctx context.Context, c *cluster.Cluster) (samples []cpuSample) {
	for began := time.Now(); ctx.Err() == nil; {
		if spent, err := c.CPUTime(ctx); err == nil {
			samples = append(samples, cpuSample{time.Now(), spent})
		}
		_ = wait.Sleep(ctx, rowLength-time.Since(began)%rowLength)
	}
	return samples
}

// idleShare returns the idle share of the processor time between the two samples around a moment.
func idleShare(samples []cpuSample, moment time.Time) (share float64, known bool) {
	after := slices.IndexFunc(samples, func(sample cpuSample) bool { return sample.at.After(moment) })
	if after < 1 {
		return 0, false
	}
	from, to := samples[after-1], samples[after]
	return float64(to.Idle-from.Idle) / float64(to.All-from.All), to.All > from.All
}

type row struct {
	ledger.Period
	changes   []string
	idle      float64
	idleKnown bool
}

func (r row) failed() bool   { return r.FailedWrites+r.FailedSearches > 0 }
func (r row) eventful() bool { return r.failed() || len(r.changes) > 0 }

func (r row) String() string {
	idle := "-"
	if r.idleKnown {
		idle = fmt.Sprintf("%.0f %%", 100*r.idle)
	}
	return fmt.Sprintf("%s\t%d of %d\t%s\t%d\t%s\t%s", r.From.UTC().Format(time.TimeOnly), r.FailedWrites, r.Writes,
		r.MedianWrite.Round(time.Millisecond), r.FailedSearches, idle, strings.Join(r.changes, ", "))
}

func rowsOf(periods []ledger.Period, changes []change, samples []cpuSample) (rows []row) {
	for _, period := range periods {
		r := row{Period: period}
		r.idle, r.idleKnown = idleShare(samples, period.From.Add(rowLength/2))
		for _, change := range changes {
			if since := change.at.Sub(period.From); since >= 0 && since < rowLength {
				r.changes = append(r.changes, change.text)
			}
		}
		rows = append(rows, r)
	}
	return rows
}

// timeline prints the first row, those in which something happened, and their neighbours. Times are in UTC, as in the logs.
func timeline(periods []ledger.Period, changes []change, samples []cpuSample) string {
	rows := rowsOf(periods, changes, samples)
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "from\tfailed writes\tmedian write\tfailed searches\tidle CPU\tpods")
	skipping := false
	for i, r := range rows {
		shown := i == 0 || slices.ContainsFunc(rows[i-1:min(i+2, len(rows))], row.eventful)
		if shown {
			_, _ = fmt.Fprintln(table, r)
		} else if !skipping {
			_, _ = fmt.Fprintln(table, "…\t\t\t\t\t")
		}
		skipping = !shown
	}
	_ = table.Flush()
	return text.String() + starvation(rows)
}

// starvation says whether requests failed while the nodes had no processor time to spare.
func starvation(rows []row) string {
	failed, starved := 0, 0
	for _, r := range rows {
		if r.failed() {
			failed++
		}
		if r.failed() && r.idleKnown && r.idle < leastIdle {
			starved++
		}
	}
	if starved == 0 {
		return ""
	}
	return fmt.Sprintf("The nodes had no idle CPU in %d of the %d rows with failed requests, so this machine may be too slow or too busy: "+
		"see docs/testing.md#the-machine.\n", starved, failed)
}
