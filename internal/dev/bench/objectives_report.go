package bench

import (
	"fmt"
	"slices"
)

// rateNames are in the order of Objectives.rates.
var rateNames = []string{
	"500 searches a second, p95 under 10 ms",
	"1,000 single inserts a second, p95 under 50 ms",
	"5,000 points a second in batches of 100, p95 under 200 ms",
	"the graphs of 1,000 new points a second",
}

// rates has the cells of each objective that is a rate.
func (o *Objectives) rates() [][]string {
	const indexingRate = 1000
	indexing := append(costCells(o.IndexingCPUMs, indexingRate), "", "")
	return [][]string{o.Searches.rateCells(), o.Inserts.rateCells(), o.Batches.rateCells(), indexing}
}

// costCells are the processor time of one operation, and the cores that a rate of them needs.
func costCells(milliseconds, rate float64) []string {
	return []string{orNone("%.2f", milliseconds), orNone("%.1f", milliseconds*rate/1000)}
}

func (p Promise) rateCells() []string {
	highestRate := "none"
	if p.HoldsAt > 0 {
		highestRate = fmt.Sprintf("%.0f", p.HoldsAt)
	}
	return append(costCells(p.CPUMs, p.Rate), p.latencyAtRate(), highestRate)
}

// latencyAtRate also says "overloaded" of a rate that was not tried, because a lower one was too much.
func (p Promise) latencyAtRate() string {
	index := slices.IndexFunc(p.Steps, func(s step) bool { return s.Rate == p.Rate })
	if index < 0 || p.overloaded(p.Steps[index]) {
		return "overloaded"
	}
	return fmt.Sprintf("%.1f", p.Steps[index].Latency.P95)
}

func (r *Report) writeObjectives(p *page) {
	var rows [][]string
	for i, name := range rateNames {
		for _, o := range r.Objectives {
			rows = append(rows, append([]string{name, o.Installation}, o.rates()[i]...))
			name = ""
		}
	}
	p.table([]string{
		"objective", "installation", "CPU ms a search or point", "cores that the rate needs", "p95 in ms at that rate on this machine",
		"highest rate tried that keeps the p95",
	}, rows)
}

// otherNames are in the order of Objectives.others.
var otherNames = []string{
	"seconds for a bulk load, and until it has its graphs",
	"ms for a new collection, median and longest (objective: 1,000)",
	"of 1,000 connections, so many answer",
	"bytes on disk for each dimension, in each replica (objective: 4)",
}

func (o *Objectives) others() []string {
	return []string{
		fmt.Sprintf("%.0f, %.0f", o.LoadSeconds, o.OptimizedSeconds),
		fmt.Sprintf("%.0f, %.0f", o.Create.P50, o.Create.Max),
		fmt.Sprint(o.Connections),
		fmt.Sprintf("%.1f", o.DiskBytes),
	}
}

func (r *Report) writeOtherObjectives(p *page) {
	head := []string{""}
	var rows [][]string
	for _, name := range otherNames {
		rows = append(rows, []string{name})
	}
	for _, o := range r.Objectives {
		head = append(head, o.Installation)
		for i, cell := range o.others() {
			rows[i] = append(rows[i], cell)
		}
	}
	p.table(head, rows)
}
