package vectorfile

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

// csvFile is read twice: the type of a column depends on all its cells, so that 01234 and 12345 are both text.
type csvFile struct {
	content
	csvForm
	options Options
}

// csvForm is what the first reading finds out about a file.
type csvForm struct {
	csvHeader
	rows int64
	// legacy says that the file is Windows-1252.
	legacy bool
	// unquoted and escapes are those of a splitter.
	unquoted, escapes bool
	// trailing says that all rows end with the same number of empty cells that the header lacks.
	trailing bool
}

// openCSV scans a file, unless an earlier call has scanned the file of that name for the same set.
func openCSV(c content, name string, o Options) (*csvFile, error) {
	f := &csvFile{content: c, options: o}
	if form, scanned := o.text.forms[name]; scanned {
		f.csvForm = form
		return f, nil
	}
	err := f.scan(name)
	if errors.Is(err, errNotUTF8) {
		o.Note("%s is not UTF-8, and is read as Windows-1252; if that is wrong, convert it with iconv", name)
		f.csvForm = csvForm{legacy: true}
		err = f.scan(name)
	}
	if err != nil {
		return nil, err
	}
	o.text.forms[name] = f.csvForm
	return f, nil
}

func (f *csvFile) decoded() (stream, error) {
	s, err := f.text()
	if err == nil && f.legacy {
		s.Reader = bufio.NewReaderSize(charmap.Windows1252.NewDecoder().Reader(s.Reader), bufferSize)
	}
	return s, err
}

func (f *csvFile) header() (int64, []string) { return f.rows, f.names }

func (f *csvFile) records(row int64, _ *layout) (records, error) {
	c, err := f.open()
	if err != nil {
		return nil, err
	}
	for _, name := range f.names {
		c.columns = append(c.columns, f.options.text.column(name))
	}
	return skipRecords(c, row)
}

func (f *csvFile) open() (*csvRecords, error) {
	s, err := f.decoded()
	if err != nil {
		return nil, err
	}
	if _, err := s.Discard(f.offset); err != nil {
		return nil, err
	}
	c := &csvRecords{stream: s, file: f, lines: f.lines, spaced: f.isSpaced(), keepsEmpty: f.quotesSparingly()}
	c.splitter = splitter{delimiter: f.delimiter, unquoted: f.unquoted, escapes: f.escapes}
	c.scanner = bufio.NewScanner(filling{s})
	c.scanner.Buffer(make([]byte, min(bufferSize, f.options.MaxLine)), f.options.MaxLine)
	c.scanner.Split(c.split)
	return c, nil
}

// filling fills the buffer of each read. A Scanner splits a long row again after each, which would be quadratic.
type filling struct{ from io.Reader }

func (f filling) Read(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = f.from.Read(p[n:])
		n += more
	}
	return n, err
}

type csvRecords struct {
	stream
	splitter
	file               *csvFile
	scanner            *bufio.Scanner
	columns            []*textColumn
	spaced, keepsEmpty bool
	// number is the line where the last row begins, and lines that where it ends.
	number, lines int
	// repeated is the first line that repeats the header, or 0.
	repeated int
	// valueless is the first line with a row that has no values, or 0.
	valueless int
	text      string
	cells     []rawCell
	record    []field
}

func (c *csvRecords) line() int { return c.number }

// advance reads the next row that has values.
func (c *csvRecords) advance() error {
	for c.scanner.Scan() {
		// After an error, a Scanner returns the part of a row that it has.
		if !c.terminated && c.scanner.Err() != nil {
			break
		}
		c.text = c.scanner.Text()
		c.number = c.lines + 1
		c.lines = c.number + lineBreaks(c.text)
		c.cells = c.appendCells(c.cells[:0], c.text)
		switch {
		case len(c.cells) > 1 && slices.Equal(c.cells, c.file.written): // concatenated files repeat their header
			c.repeated = cmp.Or(c.repeated, c.number)
		case slices.ContainsFunc(c.cells, rawCell.isFilled):
			return c.checkSize()
		case c.text != "" || len(c.file.names) == 1: // an empty line is a row only if there is one column
			c.valueless = cmp.Or(c.valueless, c.number)
		}
	}
	err := c.scanner.Err()
	if err == nil {
		return errEnd
	}
	if errors.Is(err, bufio.ErrTooLong) {
		err = rowTooLong(c.file.options.MaxLine)
	}
	return fmt.Errorf("line %d: %w", c.lines+1, err)
}

func (c *csvRecords) checkSize() error {
	limit := c.file.options.MaxRow
	if len(c.text) < limit/(objectCost+valueCost) {
		return nil
	}
	size := 0
	for _, raw := range c.cells {
		if isBracketed(strings.TrimSpace(raw.text)) {
			// NumPy separates elements by spaces.
			size += jsonSize([]byte(raw.text)) + valueCost*(strings.Count(raw.text, " ")+strings.Count(raw.text, "("))
		}
	}
	if size > limit {
		return fmt.Errorf("line %d: %w", c.number, rowTooLarge(limit))
	}
	return nil
}

var (
	errStrayQuote = errors.New("a cell begins with a quotation mark that does not enclose it; quote such a cell and double the quotation marks in it, or set --csv-dialect unquoted")
	errJoinedRows = errors.New("a quotation mark is either text, or joins several complete rows into one cell; set --csv-dialect unquoted or --csv-dialect quoted")
)

// check returns a badRow if the cells of the last row may not be those that were meant.
func (c *csvRecords) check(allowTrailing bool) error {
	var err error
	cells, columns := len(c.cells), len(c.file.names)
	switch {
	case c.stray:
		err = fmt.Errorf("line %d: %w", c.number, errStrayQuote)
	case c.file.options.Dialect == "" && c.joinsRows():
		// The rows inside of the cell cannot be skipped as one.
		return fmt.Errorf("line %d: %w", c.number, errJoinedRows)
	case cells > columns && (!allowTrailing || slices.ContainsFunc(c.cells[columns:], rawCell.isFilled)):
		err = tooManyCells(c.number, cells, c.file.csvHeader)
	case cells < columns && !c.terminated:
		err = fmt.Errorf("line %d has %d cells, and the header %d, and the file ends within it; if it is not cut short, end the line", c.number, cells, columns)
	case cells < columns && c.lines > c.number:
		err = fmt.Errorf("lines %d to %d have %d cells, and the header %d; look for a quotation mark that is text", c.number, c.lines, cells, columns)
	default:
		return nil
	}
	return badRow{error: err, text: c.text}
}

func tooManyCells(line, cells int, h csvHeader) error {
	return fmt.Errorf("line %d has %d cells, and the header %d; quote vectors and texts that contain %q", line, cells, len(h.names), h.delimiter)
}

// joinsRows reports whether each line of the last row would be a complete row by itself. Prose has commas, so with
// another delimiter than the tab, each line must also begin with a number.
func (c *csvRecords) joinsRows() bool {
	delimiter := string(c.delimiter)
	if c.lines == c.number || len(c.file.names) < 2 {
		return false
	}
	for line := range strings.FieldsFuncSeq(c.text, isLineBreak) {
		first, _, _ := strings.Cut(line, delimiter)
		numbered := kindOf(first, 0)&(integerCells|longCells) != 0
		if strings.Count(line, delimiter) != len(c.file.names)-1 || delimiter != "\t" && !numbered {
			return false
		}
	}
	return true
}

// textAt returns the text of a column in the last row, and false for null.
func (c *csvRecords) textAt(i int) (string, bool) {
	if i >= len(c.cells) {
		return "", false
	}
	raw := c.cells[i]
	dialect := c.file.options.Dialect
	switch {
	case raw.isNull() && dialect != Quoted && dialect != Unquoted:
		return "", false
	case c.escapes:
		return unescape(raw.text), true
	case raw.quoted:
		return raw.text, raw.text != "" || c.keepsEmpty
	case c.spaced:
		raw.text = strings.TrimLeft(raw.text, " ")
	}
	return raw.text, raw.text != ""
}

func (c *csvRecords) next() ([]field, error) {
	if err := c.advance(); err != nil {
		return nil, err
	}
	c.record = c.record[:0]
	for i, name := range c.file.names {
		f := field{name: name}
		if text, has := c.textAt(i); has {
			f.value = cell{text, c.columns[i]}
		}
		c.record = append(c.record, f)
	}
	return c.record, c.check(c.file.trailing)
}
