package vectorfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

var errNotUTF8 = errors.New("it is not valid UTF-8")

// scan finds the dialect, the number of rows and the kinds of the cells of each column.
func (f *csvFile) scan(name string) error {
	s, err := f.decoded()
	if err != nil {
		return err
	}
	head, err := s.Peek(bufferSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if len(bytes.TrimSpace(head)) == 0 {
		return nil
	}
	if f.csvHeader, err = findHeader(head, f.options); err != nil {
		return err
	}
	if !utf8.ValidString(strings.Join(f.names, "")) {
		return errNotUTF8
	}
	f.escapes = f.options.Dialect == PostgreSQLText
	f.unquoted = f.escapes || f.options.Dialect == Unquoted || f.plain
	found, err := f.scanRows()
	if f.detectsQuoting() {
		found, err = f.rescanTSV(found, err)
	}
	if err != nil {
		return err
	}
	return found.finish(name)
}

// detectsQuoting is true for TSV, which some programs quote, and most do not.
func (f *csvFile) detectsQuoting() bool {
	return f.delimiter == '\t' && f.options.Dialect == "" && !f.unquoted
}

// rescanTSV reads a file again if the first scan shows that it does not quote.
func (f *csvFile) rescanTSV(found *csvScan, failure error) (*csvScan, error) {
	joins := errors.Is(failure, errJoinedRows)
	if joins || errors.Is(failure, errStrayQuote) {
		f.unquoted = true
		unquoted, err := f.scanRows()
		if joins && (err != nil || !unquoted.isPostgresText()) {
			return nil, failure
		}
		found = unquoted
		failure = err
	}
	if failure != nil || !found.isPostgresText() {
		return found, failure
	}
	f.unquoted = true
	f.escapes = true
	return f.scanRows()
}

// csvScan is one pass over the rows of a file.
type csvScan struct {
	*csvRecords
	stats []cellStats
	// isVector marks the columns that are never payload, whose cells need no analysis.
	isVector []bool
	// multibyte is true after a character of several bytes, and bareNumbers after a number without quotation marks.
	multibyte, bareNumbers bool
	// widths has the first line with each number of cells.
	widths map[int]int
	// Each of the following is the first line with something, or 0.
	null, innerQuote, neededQuotes, needlessQuotes int
	escape, doubledBackslash, otherBackslash       int
	shortZone, bracedVector                        int
}

func (f *csvFile) scanRows() (*csvScan, error) {
	records, err := f.open()
	if err != nil {
		return nil, err
	}
	s := &csvScan{csvRecords: records, stats: make([]cellStats, len(f.names)), widths: map[int]int{}}
	for f.rows = 0; ; f.rows++ {
		err := s.advance()
		if errors.Is(err, errEnd) {
			return s, nil
		}
		if err != nil {
			return nil, err
		}
		if err := s.scanRow(); err != nil {
			return nil, err
		}
	}
}

func (s *csvScan) scanRow() error {
	valid := utf8.ValidString(s.text)
	if !valid && s.multibyte {
		return fmt.Errorf("line %d is not UTF-8, but earlier lines are; save the file in one encoding", s.number)
	}
	if !valid {
		return errNotUTF8
	}
	if !s.multibyte {
		s.multibyte = utf8.RuneCountInString(s.text) < len(s.text)
	}
	if err := s.check(true); err != nil {
		changesDialect := s.stray && s.file.detectsQuoting()
		if s.file.options.Tolerant && isBadRow(err) && !changesDialect {
			return nil
		}
		return err
	}
	if s.widths[len(s.cells)] == 0 {
		s.widths[len(s.cells)] = s.number
	}
	if s.isVector == nil {
		s.findVectors()
	}
	for i := range min(len(s.cells), len(s.stats)) {
		s.scanCell(i)
	}
	return nil
}

// findVectors marks the column that the layout will take as the vector, if the first row tells.
func (s *csvScan) findVectors() {
	o := s.file.options
	named := find(s.file.names, cmp.Or(o.VectorColumn, "vector"))
	guesses := named == "" && o.VectorColumn == "" && o.TextColumn == ""
	for i, name := range s.file.names {
		text, _ := s.textAt(i)
		v, err := denseOf(text)
		isCandidate := err == nil && len(v) > 0 && !isBare(text) && !slices.Contains(o.Payload, name)
		s.isVector = append(s.isVector, name == named || guesses && isCandidate)
	}
	// With other delimiters, the kinds of the cells tell whether a comma is a decimal one.
	if guesses && (s.delimiter == ',' || s.delimiter == ' ') {
		s.findDimensions()
	}
}

// findDimensions marks the numbers in a group of columns that the layout will take as the vector, or refuse.
func (s *csvScan) findDimensions() {
	l := layout{options: s.file.options, id: find(s.file.names, s.file.options.IDColumn)}
	l.setDimensions(slices.Concat(slices.Collect(maps.Values(l.dimensionGroups(s.file.names)))...))
	for i, name := range s.file.names {
		text, _ := s.textAt(i)
		if l.isDimension(name) && kindOf(strings.TrimSpace(text), s.delimiter).has(numberCells) {
			s.isVector[i] = true
			s.bareNumbers = s.bareNumbers || !s.cells[i].quoted
		}
	}
}

// mark remembers the current line, unless an earlier one had the same.
func (s *csvScan) mark(line *int, found bool) {
	if found && *line == 0 {
		*line = s.number
	}
}

// postgresTime is a timestamptz, whose zone has no minutes.
var postgresTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?[-+]\d\d$`)

func (s *csvScan) scanCell(i int) {
	raw := s.cells[i]
	s.mark(&s.null, raw.isNull())
	text, has := s.textAt(i)
	text = strings.TrimSpace(text)
	if !has || text == "" {
		return
	}
	if s.isVector[i] {
		s.mark(&s.bracedVector, text[0] == '{')
		return
	}
	s.scanPunctuation(raw)
	kind := s.stats[i].add(text, s.delimiter)
	if kind&textCells != 0 && isNumberStart(text[0]) {
		s.mark(&s.shortZone, s.shortZone == 0 && postgresTime.MatchString(text))
	}
	if kind&numberCells == 0 {
		return
	}
	if raw.quoted {
		s.stats[i].kinds |= quotedCells
	} else {
		s.bareNumbers = true
	}
	if s.file.options.text.respells(s.file.names[i], text) {
		s.stats[i].kinds |= respelledCells
	}
}

// scanPunctuation looks for what tells the dialects apart.
func (s *csvScan) scanPunctuation(raw rawCell) {
	s.mark(&s.innerQuote, !raw.quoted && strings.Contains(raw.text, `"`))
	if s.delimiter != '\t' {
		return
	}
	if raw.quoted {
		s.mark(&s.neededQuotes, strings.ContainsAny(raw.text, "\t\r\n"))
		s.mark(&s.needlessQuotes, !strings.ContainsAny(raw.text, "\t\r\n\""))
	}
	for rest := raw.text; ; rest = rest[1:] {
		var found bool
		_, rest, found = strings.Cut(rest, `\`)
		if rest == "" {
			s.mark(&s.otherBackslash, found)
			return
		}
		s.mark(&s.escape, true)
		s.mark(&s.doubledBackslash, rest[0] == '\\')
		s.mark(&s.otherBackslash, strings.IndexByte(escapeLetters, rest[0]) < 0)
	}
}

// isPostgres reports whether the file has something that only COPY writes. DuckDB has the same times, but it spells
// out its booleans.
func (s *csvScan) isPostgres() bool {
	hasArrays := s.bracedVector > 0 || slices.ContainsFunc(s.stats, func(c cellStats) bool { return c.syntax(false) == postgresSyntax })
	spellsBooleans := slices.ContainsFunc(s.stats, func(c cellStats) bool { return c.kinds == booleanCells })
	return s.null > 0 || hasArrays || s.shortZone > 0 && !spellsBooleans
}

// isPostgresText reports whether TSV is COPY's text format, in which every backslash begins an escape.
func (s *csvScan) isPostgresText() bool {
	if s.otherBackslash > 0 || s.neededQuotes > 0 {
		return false
	}
	unlikeCSV := s.doubledBackslash > 0 || s.innerQuote > 0
	return s.null > 0 || unlikeCSV && s.isPostgres()
}

// finish applies what the scan has found, and reports each tolerance.
func (s *csvScan) finish(name string) error {
	f := s.file
	o := f.options
	note := func(format string, args ...any) { o.Note("%s: %s", name, fmt.Sprintf(format, args...)) }
	if err := s.checkWidths(note); err != nil {
		return err
	}
	for i, stats := range s.stats {
		// A writer that quotes all numbers says nothing by it.
		if !s.bareNumbers {
			stats.kinds &^= quotedCells
		}
		o.text.column(f.names[i]).merge(stats)
	}
	detected := o.Dialect == "" && s.isPostgres()
	if detected || f.escapes || o.Dialect == PostgreSQL {
		o.text.postgres = true
	}
	s.noteForm(note)
	if o.Dialect == "" {
		s.noteDialect(note)
	}
	return nil
}

// checkWidths refuses empty cells beyond the header unless all rows have them: an unquoted delimiter in a text has the
// same effect on a row whose last cell is empty.
func (s *csvScan) checkWidths(note func(string, ...any)) error {
	columns := len(s.file.names)
	for _, cells := range slices.Sorted(maps.Keys(s.widths)) {
		line := s.widths[cells]
		switch {
		case cells < columns:
			note("line %d has %d cells, and the header %d; such rows are loaded without their last fields", line, cells, columns)
		case cells == columns:
		case len(s.widths) == 1:
			s.file.trailing = true
			note("from line %d on, all rows end with empty cells that the header lacks, which are left out", line)
		case !s.file.options.Tolerant:
			return tooManyCells(line, cells, s.file.csvHeader)
		}
	}
	return nil
}

func (s *csvScan) noteForm(note func(string, ...any)) {
	f := s.file
	if f.titles > 0 {
		note("skipping the title above the rows, which begin at line %d", f.lines+1)
	}
	if f.written == nil && f.labels == nil {
		note("the first row has only numbers, so there is no header")
	}
	if s.spaced {
		note("the header has a space after each delimiter, so spaces at the start of a cell are left out")
	}
	if s.repeated > 0 {
		note("line %d repeats the header; such lines are left out", s.repeated)
	}
	if s.valueless > 0 {
		note("line %d has no values; such rows are left out, and get no number", s.valueless)
	}
}

func (s *csvScan) noteDialect(note func(string, ...any)) {
	if s.escapes {
		note("reading it as the text format of PostgreSQL, with backslash escapes; --csv-dialect unquoted keeps them")
		return
	}
	if s.isPostgres() {
		note("reading t, f and arrays as PostgreSQL writes them; --csv-dialect quoted keeps them as text")
	}
	if s.null > 0 {
		note(`line %d has \N, which is read as null`, s.null)
	}
	if s.innerQuote > 0 && !s.file.plain {
		note("line %d has a quotation mark in a cell that is not quoted; such marks are read as text", s.innerQuote)
	}
	if s.escape > 0 && s.otherBackslash == 0 {
		note("line %d has a backslash, which is read as text; --csv-dialect postgresql-text reads escapes", s.escape)
	}
	if s.needlessQuotes > 0 && s.keepsEmpty {
		note("line %d has quotation marks around a cell, which are removed; --csv-dialect unquoted keeps them", s.needlessQuotes)
	}
}
