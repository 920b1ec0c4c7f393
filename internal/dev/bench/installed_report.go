package bench

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// search selects an unfiltered search of the phase installed.
type search struct {
	installation string
	points       int
	tuned        bool
}

func (s search) in(all []Installed) (Installed, bool) {
	index := slices.IndexFunc(all, func(i Installed) bool {
		return !i.Filtered && s == search{i.Installation, i.Points, i.Params != nil}
	})
	if index < 0 {
		return Installed{}, false
	}
	return all[index], true
}

// installedTargets bound the servers' processor time for a search, relative to another search of the same run.
var installedTargets = []struct {
	name        string
	ours, other search
	most        float64
}{
	{"production against the baseline, both tuned", search{production, 100_000, true}, search{baseline, 100_000, true}, 1.25},
	{"production against the baseline, without parameters", search{production, 100_000, false}, search{baseline, 100_000, false}, 3},
	{"low-latency against the baseline, without parameters", search{lowLatency, 100_000, false}, search{baseline, 100_000, false}, 2.0 / 3},
	{"production with a million points against 100,000, tuned", search{production, 1_000_000, true}, search{production, 100_000, true}, 3},
}

// installedBars has a bar for each target whose two searches were measured.
func installedBars(all []Installed) (bars []Bar) {
	for _, target := range installedTargets {
		ours, measured := target.ours.in(all)
		other, otherMeasured := target.other.in(all)
		if !measured || !otherMeasured || other.ServerCPU.Median == 0 {
			continue
		}
		ratio := ours.ServerCPU.Median / other.ServerCPU.Median
		bar := Bar{
			Name: "CPU time of a search: " + target.name, Wanted: fmt.Sprintf("≤ %.2fx, at a recall of %g", target.most, annRecall),
			Measured: fmt.Sprintf("%.2fx", ratio), Note: fmt.Sprintf("recall@10 %.3f", ours.Recall), Verdict: stat.Fail, Asked: true,
		}
		if ratio <= target.most && ours.Recall >= annRecall {
			bar.Verdict = stat.Pass
		}
		bars = append(bars, bar)
	}
	return bars
}

func (i Installed) cells() []string {
	params := "none"
	if i.Params != nil {
		params = i.Params.String()
	}
	return []string{
		i.Installation, fmt.Sprint(i.Points), fmt.Sprint(i.Indexed), orNone("%.0f", i.BuildCPU), yes(i.Filtered), params,
		fmt.Sprintf("%.3f", i.Recall), spread(i.ServerCPU, "%.1f"), orNone("%.0f", i.HoldsAt),
	}
}

func (r *Report) writeInstalled(p *page) {
	if len(r.Installed) == 0 {
		return
	}
	p.line("## Profiles as installed")
	p.line("")
	p.line("The vectors are %s. The collections take every setting from their servers, and the filter keeps a tenth.", r.Installed[0].Vectors)
	var rows [][]string
	for _, i := range r.Installed {
		rows = append(rows, i.cells())
	}
	p.table([]string{
		"installation", "points", "in a graph", "CPU s of the build", "filtered", "parameters", "recall@10", "CPU ms a search",
		"searches a second under a p95 of 10 ms",
	}, rows)
}
