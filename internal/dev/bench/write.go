package bench

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// Write writes report.json, report.md and the plots into a directory, and returns the files.
func (r *Report) Write(directory string) (files []string, err error) {
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return nil, fmt.Errorf("writing the report: %w", err)
	}
	w := &writer{directory: directory}
	content, err := json.MarshalIndent(r, "", "  ")
	w.write("report.json", append(content, '\n'), err)
	plots := append(r.latencyPlots(), r.plots()...)
	w.write("report.md", []byte(r.markdown(plots)), nil)
	w.draw(plots)
	return w.files, errors.Join(w.errs...)
}

// Publish puts the tables and plots of the phases installed and filters into performance.md, in a directory of documents.
func (r *Report) Publish(docs string) ([]string, error) {
	const name = "performance.md"
	text, err := os.ReadFile(filepath.Join(docs, name))
	if len(r.Objectives)+len(r.Filtered) == 0 || errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	w := &writer{directory: docs}
	if len(r.Filtered) > 0 {
		text = replaceTable(text, "filters", r.writeFilters)
	}
	if len(r.Objectives) > 0 {
		text = replaceTable(text, "objectives", r.writeObjectives)
		text = replaceTable(text, "other-objectives", r.writeOtherObjectives)
		text = replaceTable(text, "searches", r.writeSearches)
		w.draw(r.latencyPlots())
	}
	w.write(name, text, err)
	return w.files, errors.Join(w.errs...)
}

// replaceTable replaces the table that follows the comment with its name.
func replaceTable(text []byte, name string, write func(*page)) []byte {
	marker := "<!-- make bench: " + name + " -->"
	table := &page{}
	table.line("%s", marker)
	write(table)
	return regexp.MustCompile(marker+`\n+(\|.*\n)*\n?`).ReplaceAllLiteral(text, []byte(table.String()))
}

// writer writes files into a directory, whatever happens to the others.
type writer struct {
	directory string
	files     []string
	errs      []error
}

func (w *writer) write(name string, content []byte, err error) {
	path := filepath.Join(w.directory, name)
	if err == nil {
		err = os.WriteFile(path, content, 0o644) //nolint:gosec // a report is for everybody to read
	}
	if err != nil {
		w.errs = append(w.errs, fmt.Errorf("writing %s: %w", name, err))
		return
	}
	w.files = append(w.files, path)
}

func (w *writer) draw(plots []plotted) {
	for _, p := range plots {
		content, err := p.svg()
		w.write(p.file, content, err)
	}
}

// requireWritable makes a directory, and a file in it for a moment. "" is none.
func requireWritable(directory string) error {
	if directory == "" {
		return nil
	}
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return fmt.Errorf("creating the directory for the report: %w", err)
	}
	probe, err := os.CreateTemp(directory, ".probe-*")
	if err != nil {
		return fmt.Errorf("creating the directory for the report: %w", err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
