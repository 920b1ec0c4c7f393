package bench

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// targetPoints is the size for which the default installation has targets.
const targetPoints = 100_000

// withoutParameters finds a search in a collection of that size.
func withoutParameters(all []Installed, installation string, keeps float64) (Installed, bool) {
	index := slices.IndexFunc(all, func(i Installed) bool {
		plain := i.Params == nil && !i.BesideWriter
		return plain && i.Installation == installation && i.Points == targetPoints && i.Keeps == keeps
	})
	if index < 0 {
		return Installed{}, false
	}
	return all[index], true
}

var recallTargets = []struct{ keeps, least float64 }{{1, 0.98}, {0.1, 0.95}, {0.01, 0.95}}

// installedBars has a bar for each target that was measured.
func installedBars(all []Installed) (bars []Bar) {
	ours, measured := withoutParameters(all, standard, 1)
	other, _ := withoutParameters(all, baseline, 1)
	if measured && other.ServerCPU.Median > 0 {
		bars = append(bars,
			ratioBar("CPU time of a search without parameters: "+standard, ours.ServerCPU.Median/other.ServerCPU.Median, 0.85),
			ratioBar("CPU time to build a replica: "+standard, ours.buildCPUOfReplica()/other.buildCPUOfReplica(), 0.75))
	}
	if single, found := withoutParameters(all, oneShard, 1); found {
		bars = append(bars, oneShardBars(single, other)...)
	}
	for _, installation := range []string{standard, oneShard, oneServer} {
		for _, target := range recallTargets {
			search, found := withoutParameters(all, installation, target.keeps)
			if !found {
				continue
			}
			bars = append(bars, Bar{
				Name:   fmt.Sprintf("recall@10 without parameters: %s, in %.0f %% of the points", installation, 100*target.keeps),
				Wanted: fmt.Sprintf("≥ %g", target.least), Measured: fmt.Sprintf("%.3f", search.Recall),
				Verdict: passIf(search.Recall >= target.least), Asked: true,
			})
		}
	}
	return bars
}

// oneShardBars leaves out the ratio if the baseline was not measured.
func oneShardBars(ours, other Installed) []Bar {
	bars := []Bar{{
		Name: "searches a second under a p95 of 10 ms: " + oneShard, Wanted: fmt.Sprintf("≥ %.0f", ours.Rate), Measured: fmt.Sprintf("%.0f", ours.HoldsAt),
		Verdict: passIf(ours.HoldsAt >= ours.Rate), Asked: true,
	}}
	if other.ServerCPU.Median > 0 {
		bars = append(bars, ratioBar("CPU time of a search without parameters: "+oneShard, ours.ServerCPU.Median/other.ServerCPU.Median, 0.5))
	}
	return bars
}

func ratioBar(name string, ratio, most float64) Bar {
	return Bar{
		Name: name + " against the baseline", Wanted: fmt.Sprintf("≤ %.2fx", most), Measured: fmt.Sprintf("%.2fx", ratio),
		Verdict: passIf(ratio <= most), Asked: true,
	}
}

func passIf(met bool) stat.Verdict {
	if met {
		return stat.Pass
	}
	return stat.Fail
}

func (i Installed) buildCPUOfReplica() float64 { return i.BuildCPU / float64(i.Replicas) }

func (i Installed) cells() []string {
	params := "none"
	if i.Params != nil {
		params = i.Params.String()
	}
	name := i.Installation
	if i.BesideWriter {
		name += ", beside a writer"
	}
	return []string{
		name, fmt.Sprint(i.Points), fmt.Sprint(i.Indexed), orNone("%.0f", i.buildCPUOfReplica()), fmt.Sprintf("%.0f %%", 100*i.Keeps), params,
		fmt.Sprintf("%.3f", i.Recall), spread(i.ServerCPU, "%.1f"), orNone("%.0f", i.HoldsAt),
	}
}

func (r *Report) writeInstalled(p *page) {
	if len(r.Installed) == 0 {
		return
	}
	p.line("## Profiles as installed")
	p.line("")
	p.line("The vectors are %s. The collections take every setting from their servers.", r.Installed[0].Vectors)
	if len(r.Objectives) > 0 {
		r.writeObjectives(p)
		r.writeOtherObjectives(p)
	}
	r.writeSearches(p)
}

func (r *Report) writeSearches(p *page) {
	var rows [][]string
	for _, i := range r.Installed {
		rows = append(rows, i.cells())
	}
	p.table([]string{
		"installation", "points", "in a graph", "CPU s to build a replica", "the filter keeps", "parameters", "recall@10", "CPU ms a search",
		"searches a second under a p95 of 10 ms",
	}, rows)
}
