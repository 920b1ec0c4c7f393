package vectorfile

import (
	"bytes"
	"fmt"
	"strings"
)

// maxCells bounds the cells of a row: a column for each dimension, and as many others.
const maxCells = 2 * MaxDimension

// splitter finds the cells of a row. encoding/csv does not tell which cells were quoted, and changes the line endings
// inside of them.
type splitter struct {
	delimiter byte
	// unquoted says that quotation marks are text. escapes says that a backslash escapes the next character.
	unquoted, escapes bool

	// The following describe the last row.
	spans []span
	// stray says that a cell begins with a quotation mark that does not enclose it. Such a cell is read as unquoted.
	stray bool
	// terminated says that the row ends with a line ending.
	terminated bool
}

// span is where the text of a cell is in its row.
type span struct {
	from, to int
	quoted   bool
}

// split is a bufio.SplitFunc. A row ends with a line feed, a carriage return, or both.
func (s *splitter) split(data []byte, atEOF bool) (advance int, row []byte, err error) {
	s.spans = s.spans[:0]
	s.stray = false
	if len(data) == 0 {
		return 0, nil, nil
	}
	end := -1
	for end < 0 || end < len(data) && data[end] == s.delimiter {
		if len(s.spans) == maxCells {
			return 0, nil, fmt.Errorf("the row has more than the limit of %d cells", maxCells)
		}
		end = s.cell(data, end+1, atEOF)
	}
	// The byte after a carriage return belongs to the line ending if it is a line feed.
	if end >= len(data)-1 && !atEOF {
		return 0, nil, nil
	}
	s.terminated = end < len(data)
	if bytes.HasPrefix(data[end:], []byte("\r\n")) {
		return end + 2, data[:end], nil
	}
	return min(end+1, len(data)), data[:end], nil
}

// cell reads the cell that begins at an offset, and returns the offset after it.
func (s *splitter) cell(data []byte, from int, atEOF bool) int {
	if opening := s.openingQuote(data, from); opening >= 0 {
		closing := closingQuote(data, opening+1)
		if closing < 0 && !atEOF {
			return len(data)
		}
		if closing >= 0 && (closing+1 == len(data) || s.endsCell(data[closing+1])) {
			s.spans = append(s.spans, span{opening + 1, closing, true})
			return closing + 1
		}
		s.stray = true
	}
	end := from
	for end < len(data) && !s.endsCell(data[end]) {
		if s.escapes && data[end] == '\\' && end+1 < len(data) {
			end++
		}
		end++
	}
	s.spans = append(s.spans, span{from, end, false})
	return end
}

func (s *splitter) endsCell(c byte) bool { return c == s.delimiter || c == '\n' || c == '\r' }

// openingQuote returns the offset of the quotation mark that begins a cell, or -1. People put spaces before it.
func (s *splitter) openingQuote(data []byte, at int) int {
	allowsSpaces := s.delimiter != '\t' && s.delimiter != ' '
	for allowsSpaces && at < len(data) && data[at] == ' ' {
		at++
	}
	if s.unquoted || at == len(data) || data[at] != '"' {
		return -1
	}
	return at
}

// closingQuote returns the offset of the first quotation mark that is not doubled, or -1.
func closingQuote(data []byte, at int) int {
	for {
		next := bytes.IndexByte(data[at:], '"')
		if next < 0 {
			return -1
		}
		at += next + 1
		if at == len(data) || data[at] != '"' {
			return at - 1
		}
		at++
	}
}

// rawCell is a cell without its quotation marks.
type rawCell struct {
	text   string
	quoted bool
}

// appendCells appends the cells of the last row.
func (s *splitter) appendCells(cells []rawCell, row string) []rawCell {
	for _, at := range s.spans {
		text := row[at.from:at.to]
		if at.quoted {
			text = strings.ReplaceAll(text, `""`, `"`)
		}
		cells = append(cells, rawCell{text, at.quoted})
	}
	return cells
}

// postgresNull is the null of PostgreSQL's text format, and of MySQL.
const postgresNull = `\N`

func (c rawCell) isNull() bool { return c.text == postgresNull && !c.quoted }

func (c rawCell) isFilled() bool { return strings.TrimSpace(c.text) != "" && !c.isNull() }

// These are the escapes that COPY writes, and the characters that they stand for.
const (
	escapeLetters     = `bfnrtv\`
	escapedCharacters = "\b\f\n\r\t\v\\"
)

// unescape reads a cell of PostgreSQL's text format.
func unescape(text string) string {
	var plain strings.Builder
	for {
		before, after, _ := strings.Cut(text, `\`)
		if after == "" {
			return plain.String() + text
		}
		plain.WriteString(before)
		if at := strings.IndexByte(escapeLetters, after[0]); at >= 0 {
			plain.WriteByte(escapedCharacters[at])
		} else {
			plain.WriteByte(after[0])
		}
		text = after[1:]
	}
}

func isLineBreak(r rune) bool { return r == '\n' || r == '\r' }

// lineBreaks counts the line endings inside of a row.
func lineBreaks(row string) int {
	return max(strings.Count(row, "\n"), strings.Count(row, "\r"))
}
