package preflight

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
)

// Text returns the findings as a table.
func (r Report) Text() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "STATUS\tNEED\tFINDING")
	for _, f := range r.Findings {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\n", f.Status, f.Need, f.Detail)
		for _, line := range f.advice() {
			_, _ = fmt.Fprintf(table, "\t\t%s\n", line)
		}
	}
	_ = table.Flush() // A strings.Builder does not fail.
	return text.String()
}

func (f Finding) advice() []string {
	var lines []string
	verb := "set"
	if f.Remedy != "" {
		lines = append(lines, "-> "+f.Remedy)
		verb = "or set"
	}
	leaves := f.Values.Leaves()
	for _, path := range sortedKeys(leaves) {
		lines = append(lines, fmt.Sprintf("-> %s %s: %s", verb, path, leaves[path]))
		verb = "and"
	}
	if f.TurnsOff != "" {
		lines = append(lines, "   That turns off "+f.TurnsOff+".")
	}
	if f.Lowers != "" {
		lines = append(lines, "   That lowers "+f.Lowers+".")
	}
	return lines
}

// Warnings are what the reader of the values file must not miss: protections and features that it turns off, memory
// that it lowers, and needs that no value meets.
func (r Report) Warnings() []string {
	var warnings []string
	for _, f := range r.Findings {
		if f.TurnsOff != "" {
			warnings = append(warnings, fmt.Sprintf("WARNING: this file turns off %s.", f.TurnsOff))
		}
		if f.Lowers != "" {
			warnings = append(warnings, fmt.Sprintf("WARNING: this file lowers %s.", f.Lowers))
		}
		if f.blocks() {
			warnings = append(warnings, fmt.Sprintf("WARNING: no value meets the need %q: %s; %s.", f.Need, f.Detail, f.Remedy))
		}
	}
	return warnings
}

// ValuesFile returns the values that fit the cluster. Each section has the reasons for its choices as comments.
func (r Report) ValuesFile() (string, error) {
	var fitted Values
	comments := map[string]string{}
	for _, f := range r.Findings {
		fitted = helmvalues.Merge(fitted, f.Values)
		for section := range f.Values {
			comments[section] += f.comment()
		}
	}
	var text strings.Builder
	text.WriteString("# Values that fit one cluster, from `shepherd preflight`. Use them after the files that it was given.\n")
	for _, warning := range r.Warnings() {
		text.WriteString("# " + warning + "\n")
	}
	for _, section := range sortedKeys(fitted) {
		body, err := yaml.Marshal(map[string]any{section: fitted[section]})
		if err != nil {
			return "", fmt.Errorf("writing the values of %s: %w", section, err)
		}
		fmt.Fprintf(&text, "\n%s%s", comments[section], body)
	}
	return text.String(), nil
}

func (f Finding) comment() string {
	comment := fmt.Sprintf("# %s: %s.\n", f.Need, f.Detail)
	if f.TurnsOff != "" {
		comment += fmt.Sprintf("# This turns off %s.\n", f.TurnsOff)
	}
	if f.Remedy != "" {
		comment += fmt.Sprintf("# To do without this choice, %s.\n", f.Remedy)
	}
	return comment
}
