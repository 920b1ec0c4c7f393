package featurecheck

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/mitchellh/go-wordwrap"

	"github.com/qdrant-shepherd/shepherd/internal/features"
)

// Text returns a report for people.
func Text(report features.Report, used []features.Feature) string {
	var text strings.Builder
	fmt.Fprintf(&text, "Qdrant %s\n\n", report.Version)
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "FEATURE\tRESULT")
	var reasons strings.Builder
	for _, f := range used {
		finding := report.Of(f)
		_, _ = fmt.Fprintf(table, "%s\t%s\n", f.Name, finding.Result)
		if finding.Reason != "" {
			fmt.Fprintf(&reasons, "\n%s: %s\n", f.Name, finding.Reason)
		}
	}
	_ = table.Flush()
	return text.String() + reasons.String()
}

// Help describes each feature with its probes. It is part of the command's help, and so of the reference.
func Help() string {
	var lines []string
	for _, f := range features.All {
		var needs []string
		for _, p := range probes {
			if p.isNeededBy(f) {
				needs = append(needs, p.name)
			}
		}
		item := fmt.Sprintf("%s needs %s.\nIf it fails, %s.", f.Name, strings.Join(needs, ", "), f.Stops)
		lines = append(lines, "- "+strings.ReplaceAll(wordwrap.WrapString(item, 116), "\n", "\n  "))
	}
	return strings.Join(lines, "\n")
}
