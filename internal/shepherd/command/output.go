package command

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"
)

// outputFlags select the format of the result.
type outputFlags struct{ output string }

func (o *outputFlags) addFlags(f *flags) {
	f.StringVarP(&o.output, "output", "o", "text", "text or json")
	f.restrict("output", "text", "json")
}

func (o *outputFlags) show(s *session, value interface{ Text() string }) error {
	if o.output == "json" {
		return writeJSON(s.Out, value)
	}
	return s.printf("%s", value.Text())
}

func writeJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	return nil
}

func (s *session) printf(format string, args ...any) error {
	if _, err := fmt.Fprintf(s.Out, format, args...); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	return nil
}

// answer reads the reply to a question. The end of the input counts as no.
func (s *session) answer() string {
	lines := bufio.NewReader(s.In)
	s.In = lines // it may have read the next answer too
	line, _ := lines.ReadString('\n')
	return strings.TrimSpace(line)
}

// confirm asks whether to go on, unless a flag has said so.
func (s *session) confirm(confirmed bool) error {
	if confirmed {
		return nil
	}
	if err := s.printf("Type yes to continue: "); err != nil {
		return err
	}
	if s.answer() != "yes" {
		return errors.New("not confirmed; nothing was changed")
	}
	return nil
}

// visible replaces what a terminal would obey: much of an audit record was sent by clients, also by those that were refused.
func visible(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}

func newTable(to *strings.Builder, header string) *tabwriter.Writer {
	table := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, header)
	return table
}

// writeNew never replaces a file: that of an earlier repair may have the last copy of its points.
func writeNew(name string, stdout io.Writer, produce func(io.Writer) error) error {
	if name == "-" {
		return produce(stdout)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("%w (name a new file, or - for standard output)", err)
	}
	return errors.Join(produce(file), file.Sync(), file.Close())
}
