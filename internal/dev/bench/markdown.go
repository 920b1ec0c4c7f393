package bench

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/stat"
)

// page is a Markdown document being written.
type page struct{ strings.Builder }

func (p *page) line(format string, values ...any) {
	_, _ = fmt.Fprintf(p, format+"\n", values...)
}

// table writes a table. Cells must not have line breaks.
func (p *page) table(head []string, rows [][]string) {
	p.line("")
	p.row(head)
	p.line("|%s", strings.Repeat(" --- |", len(head)))
	for _, row := range rows {
		p.row(row)
	}
	p.line("")
}

func (p *page) row(cells []string) {
	for _, cell := range cells {
		p.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
	}
	p.WriteString("|\n")
}

// markdown is the report for people. Figures are medians with the minimum and maximum of the rounds or pairs. The
// plots are in a directory relative to the report's, "" being the same.
func (r *Report) markdown(plots []plotted) string {
	p := &page{}
	p.line("# Benchmark")
	p.line("")
	if r.Data.Points > 0 {
		p.line("%s, %d points of %d dimensions (tier %s), %d held-out queries, %d shards of %d segments, Cosine.",
			r.Data.Set, r.Data.Points, r.Data.Dim, r.Settings.Tier, r.Data.Queries, r.Settings.Shards, r.Settings.Segments)
	}
	p.line("The run took %.0f s on %s.", r.Seconds, r.Started.Format("2006-01-02 15:04 MST"))
	p.line("Figures are medians with the minimum and maximum of the rounds or pairs in parentheses; n is the number of calls.")
	if r.Error != "" {
		p.line("")
		p.line("**The run ended early:** %s", r.Error)
	}
	r.writeSummary(p)
	r.writeInstalled(p)
	if len(r.Filtered) > 0 {
		p.line("## Filters: the recall, and the CPU ms of a search")
		r.writeFilters(p)
	}
	r.writeComparisons(p)
	for _, profile := range r.Profiles {
		profile.write(p)
	}
	if len(plots) > 0 {
		p.line("## Plots")
		for _, plot := range plots {
			p.line("")
			p.line("![%s](%s)", plot.title, plot.file)
		}
		p.line("")
	}
	r.writeConditions(p)
	return strings.TrimRight(strings.ReplaceAll(p.String(), "\n\n\n", "\n\n"), "\n") + "\n"
}

func (r *Report) writeSummary(p *page) {
	p.line("")
	p.line("## Summary")
	rows := make([][]string, 0, len(r.Bars))
	for _, b := range r.Bars {
		rows = append(rows, []string{b.Name, b.Measured, b.Note})
	}
	p.table([]string{"measurement", "result", "notes"}, rows)
	p.line("A ratio is reliable only if its control, which compares the client with itself in the same rounds, is 1.00 ± 0.05.")
	p.line("")
}

func (r *Report) writeComparisons(p *page) {
	if len(r.Comparisons) == 0 {
		return
	}
	p.line("## Comparisons")
	p.line("")
	p.line("Each ratio divides this client's figure by the baseline's, in %d pairs of alternating order. Higher is better for speed, and lower for CPU. "+
		"Each upload goes to a new, identical collection on the same server with its optimizers off, and ends when all points are applied "+
		"and the exact count matches.", r.Settings.Pairs)
	var rows [][]string
	for _, c := range r.Comparisons {
		rows = append(rows, []string{
			c.Name, c.Ours, c.Theirs, spread(c.Speed, "%.2f"), spread(c.ClientCPU, "%.2f"), spread(c.ServerCPU, "%.2f"),
			spread(c.OurRate, "%.0f"), spread(c.TheirRate, "%.0f"), c.allocations(), yes(c.Reliable),
		})
	}
	p.table([]string{"", "this client", "baseline", "speed", "client CPU", "server CPU", "rate (1/s)", "baseline rate (1/s)", "client allocations", "reliable"}, rows)
}

func (c Comparison) allocations() string {
	if c.OurAllocations.Median == 0 {
		return "–"
	}
	return fmt.Sprintf("%.0f and %.0f", c.OurAllocations.Median, c.TheirAllocations.Median)
}

func yes(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func (r *ProfileReport) write(p *page) {
	p.line("## Profile %s: m %d, ef_construct %d, ef %d", r.Profile.Name, r.Profile.M, r.Profile.EFConstruct, r.Profile.EF)
	p.line("")
	p.line("%d of %d vectors in the graph, %d segments.", r.Graph.IndexedVectors, r.Graph.Points, r.Graph.Segments)
	if r.Profile.OnDisk {
		p.line("The vectors are on disk, and 8-bit copies of them in memory.")
	}
	if r.Graph.LoweredTo > 0 {
		p.line("The indexing threshold was lowered to %d KiB after the upload.", r.Graph.LoweredTo)
	}
	if i := r.Ingest; i != nil {
		p.table([]string{"ingest", "points a second", "seconds", "client CPU ms/1000", "server CPU ms/1000", "rounds"}, [][]string{
			{
				"upload, until the count matches", spread(i.Upload, "%.0f"), spread(i.UploadSeconds, "%.2f"), spread(i.ClientCPU, "%.1f"),
				spread(i.ServerCPU, "%.1f"), fmt.Sprint(i.Upload.N),
			},
			{"index, until two polls are green", "", spread(i.IndexSeconds, "%.1f"), "", spread(i.ServerIndexCPU, "%.0f"), fmt.Sprint(i.IndexSeconds.N)},
			{"total", spread(i.Total, "%.0f"), spread(i.TotalSeconds, "%.1f"), "", "", fmt.Sprint(i.TotalSeconds.N)},
		})
	}
	if len(r.Recall) > 0 {
		var rows [][]string
		for _, f := range r.Recall {
			rows = append(rows, []string{
				fmt.Sprint(f.EF), f.recalls(), fmt.Sprintf("%.2f / %.2f", f.Server.P50, f.Server.P95),
				fmt.Sprintf("%.2f / %.2f", f.Client.P50, f.Client.P95), fmt.Sprint(f.Client.N),
			})
		}
		p.table([]string{"ef", "recall@10", "server p50 / p95 ms", "client p50 / p95 ms", "n"}, rows)
	}
	if e := r.Exact; e != nil {
		p.line("One client makes %s exact searches a second, with p50 / p95 / p99 of %s ms and %s ms of the server's CPU time each.",
			spread(e.QPS, "%.0f"), percentilesOf(e.Level), orNone("%.2f", e.ServerCPU))
		p.line("")
	}
	if b := r.Batch; b != nil {
		p.line("%d searches in one batch give %s times the throughput of single calls (%s against %s), with %d clients at ef %d.",
			b.Size, spread(b.Gain, "%.2f"), spread(b.Level.QPS, "%.0f"), spread(b.Single.QPS, "%.0f"), b.Level.Clients, b.Level.EF)
		p.line("")
	}
	r.writeDuring(p)
	if i := r.Idle; i != nil {
		p.line("%d connections were opened in %.1f s, and %d of them answered at the end; %s KiB of the server's memory each. "+
			"With them open, %d clients made %s searches a second with p50 / p95 / p99 of %s ms, without them %s with %s ms (recall@10 %.3f).",
			i.Opened, i.OpenSeconds, i.Alive, orNone("%.0f", i.MemoryKiBEach), i.Among.Clients,
			spread(i.Among.QPS, "%.0f"), percentilesOf(i.Among), spread(i.Alone.QPS, "%.0f"), percentilesOf(i.Alone), i.Among.Recall)
		p.line("")
	}
	r.writeGuide(p)
	if a := r.Restart; a != nil {
		p.line("After a restart, which took %.1f s, the server used %.0f MiB of memory, and %.0f MiB after one pass over the queries. "+
			"Without data, it uses %.0f MiB.", a.Seconds, a.StartedMiB, a.SearchedMiB, a.EmptyMiB)
		p.line("")
	}
}

func (r *ProfileReport) writeDuring(p *page) {
	if r.During == nil {
		return
	}
	row := func(name, written, recall string, l Level) []string {
		return []string{
			name, written, fmt.Sprint(l.Clients), spread(l.QPS, "%.0f"), percentilesOf(l), recall, fmt.Sprint(l.Latency.N), fmt.Sprint(l.Failed),
		}
	}
	rows := [][]string{row("no writes", "0", fmt.Sprintf("%.4f", r.During.Quiet.Recall), r.During.Quiet)}
	for _, busy := range r.During.Busy {
		name := "unthrottled Load"
		if busy.Wanted > 0 {
			name = fmt.Sprintf("%.0f points a second offered", busy.Wanted)
		}
		rows = append(rows, row(name, fmt.Sprintf("%.0f", busy.Written), spread(busy.RecallSpread, "%.4f"), busy.Level))
	}
	p.table([]string{
		"search during overwrites", "written a second", "clients", "searches a second", "p50 / p95 / p99 ms", "recall@10", "n",
		"failed",
	}, rows)
}

func (r *ProfileReport) writeGuide(p *page) {
	var rows [][]string
	for _, g := range r.Guide {
		for _, s := range g.Steps {
			rows = append(rows, []string{
				g.Name, fmt.Sprintf("%.0f", s.Rate), fmt.Sprintf("%.0f", s.Achieved), percentiles(s.Latency), fmt.Sprintf("< %.0f", g.LimitMs),
				fmt.Sprint(s.Latency.N), fmt.Sprint(s.Failed), yes(s.Holds),
			})
		}
	}
	if len(rows) > 0 {
		p.table([]string{"open loop", "offered a second", "completed a second", "p50 / p95 / p99 ms", "p95 limit ms", "n", "failed", "sustained"}, rows)
	}
}

// orNone is a figure that is 0 where it could not be read.
func orNone(format string, value float64) string {
	if value == 0 {
		return "–"
	}
	return fmt.Sprintf(format, value)
}

// percentilesOf has the minimum and maximum p95 of the rounds, where there are several.
func percentilesOf(l Level) string {
	if l.P95.N < 2 {
		return percentiles(l.Latency)
	}
	return fmt.Sprintf("%.1f / %.1f (%.1f–%.1f) / %.1f", l.Latency.P50, l.Latency.P95, l.P95.Min, l.P95.Max, l.Latency.P99)
}

func percentiles(l stat.Latency) string {
	return fmt.Sprintf("%.1f / %.1f / %.1f", l.P50, l.P95, l.P99)
}

func (r *Report) writeConditions(p *page) {
	m, v := r.Machine, r.Versions
	p.line("## Conditions")
	rows := [][]string{
		{"machine", fmt.Sprintf("%s, %d processors, %s", m.System, m.Processors, orDash(m.Processor))},
		{"load average", fmt.Sprintf("%.2f at the start, %.2f at the end", m.LoadAtStart, m.LoadAtEnd)},
		{"server", orDash(v.Server) + map[bool]string{true: ", on the same machine"}[m.ServerIsLocal]},
		{"server's peak memory", orNone("%.0f MiB", m.ServerPeakMiB)},
		{"commit", orDash(v.Commit)},
		{"go, go-client, grpc", strings.Join([]string{orDash(v.Go), orDash(v.GoClient), orDash(v.GRPC)}, ", ")},
		{"Python client, bfb", orDash(v.Python) + ", " + orDash(v.Bfb)},
		{"rounds, builds, pairs", fmt.Sprintf("%d, %d, %d; %g s a level", r.Settings.Rounds, r.Settings.Builds, r.Settings.Pairs, r.Settings.LevelSeconds)},
		{"true neighbours", fmt.Sprintf("brute force, %.1f s, key %.16s", r.Data.TruthSeconds, r.Data.TruthKey)},
	}
	for _, note := range r.Notes {
		rows = append(rows, []string{"note", note})
	}
	p.table([]string{"", ""}, rows)
	for _, profile := range r.Profiles {
		if len(profile.Graph.Config) == 0 {
			continue
		}
		config, err := json.MarshalIndent(profile.Graph.Config, "", "  ")
		if err != nil {
			continue // the server's answer is not JSON; report.json could not be written either
		}
		p.line("<details><summary>Configuration of profile %s, read back from the server</summary>", profile.Profile.Name)
		p.line("")
		p.line("```json")
		p.line("%s", config)
		p.line("```")
		p.line("")
		p.line("</details>")
		p.line("")
	}
}

func orDash(s string) string {
	if s == "" {
		return "–"
	}
	return s
}
