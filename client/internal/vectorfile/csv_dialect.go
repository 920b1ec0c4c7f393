package vectorfile

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Dialect says how a CSV file is written, where that cannot be detected.
type Dialect string

// The dialects.
const (
	// Quoted is RFC 4180, and nothing of PostgreSQL.
	Quoted Dialect = "quoted"
	// Unquoted has quotation marks only as text.
	Unquoted Dialect = "unquoted"
	// PostgreSQL is the CSV format of COPY, with t, f and arrays.
	PostgreSQL Dialect = "postgresql"
	// PostgreSQLText is the text format of COPY, which also has backslash escapes.
	PostgreSQLText Dialect = "postgresql-text"
)

// csvHeader is the header of a CSV file.
type csvHeader struct {
	delimiter byte
	// written is the header as the file has it, or nil if there is none. names are the columns.
	written []rawCell
	names   []string
	// labels are the columns of text in a file without a header. plain says that quotation marks in them are text.
	labels []string
	plain  bool
	// spacedRow says that the first row of such a file has a space after each delimiter.
	spacedRow bool
	// The rows begin after so many bytes and lines, and titles is the number of lines with text before the header.
	offset, lines, titles int
}

// maxTitleLines is how many lines may come before the header.
const maxTitleLines = 20

// delimiters are those of a file with a header.
const delimiters = ",;\t|"

// findHeader takes the first line with the most of the columns that are looked for. If no line has any, it takes the
// widest before the first vector.
func findHeader(head []byte, o Options) (csvHeader, error) {
	if words, is := asWordVectors(head); is {
		return words, words.checkLabels("it is in the text format of word2vec", o)
	}
	search := headerSearch{wanted: []string{cmp.Or(o.TextColumn, o.VectorColumn, "vector")}, widest: map[byte]int{}}
	if !o.Number {
		search.wanted = append(search.wanted, cmp.Or(o.IDColumn, "id"))
	}
	var at csvHeader
	for at.offset < len(head) && at.lines <= maxTitleLines {
		rest := head[at.offset:]
		length, line, _ := (&splitter{unquoted: true}).split(rest, true)
		if length == 0 || beginsRowWithVector(line, rest) {
			break
		}
		if headless, is, err := search.headless(head, at, string(line), o); is {
			return headless, err
		}
		if !isComment(line) || !hasMatrixNext(rest[length:], o) {
			search.consider(at, rest)
		}
		at.offset += length
		at.lines++
		if len(bytes.Trim(line, " "+delimiters)) > 0 {
			at.titles++
		}
	}
	return search.result(head, o)
}

// headerSearch compares the first lines of a file, with each delimiter.
type headerSearch struct {
	wanted []string
	best   csvHeader
	// found is the number of the wanted columns that best has, and width that of its filled cells.
	found, width int
	// widest has the most filled cells of an earlier line, by delimiter.
	widest map[byte]int
}

// headless recognizes the first line of a file that has no header. Labelled rows may follow a title.
func (s *headerSearch) headless(head []byte, at csvHeader, line string, o Options) (h csvHeader, is bool, err error) {
	if matrix, is := asMatrix(at, line); is && s.width == 0 {
		return matrix, true, checkFirstColumn(head[at.offset:], matrix.delimiter, o)
	}
	if s.found > 0 || s.width > 1 || s.width == 1 && namesVector(s.best.names[0]) {
		return h, false, nil
	}
	h, is = asLabelled(head, at, s.wanted)
	return h, is, h.checkLabels("it has no header", o)
}

// result returns the best line, unless that is a row.
func (s *headerSearch) result(head []byte, o Options) (csvHeader, error) {
	if s.width == 0 {
		return s.best, errNoHeader
	}
	if s.found == 0 {
		if header, found := headerAboveNumbers(head, s.best); found {
			s.best = header
		} else if err := s.best.checkIsNoRow(); err != nil {
			return s.best, err
		}
	}
	s.best.restoreCase(s.wanted, o)
	return s.best, nil
}

// next returns the header that the row at a place would be. rest begins with that row.
func (h csvHeader) next(rest []byte, split *splitter) (csvHeader, bool) {
	length, row, _ := split.split(rest, true) // a title need not be CSV
	if length == 0 {
		return h, false
	}
	header := csvHeader{delimiter: split.delimiter, offset: h.offset + length, lines: h.lines + 1 + lineBreaks(string(row)), titles: h.titles}
	header.written = split.appendCells(nil, string(row))
	header.names = respellDimensions(namesOf(header.written))
	return header, true
}

// consider tries the row that rest begins with.
func (s *headerSearch) consider(at csvHeader, rest []byte) {
	for _, delimiter := range []byte(delimiters) {
		header, ok := at.next(rest, &splitter{delimiter: delimiter})
		if !ok {
			continue
		}
		found := len(slices.DeleteFunc(slices.Clone(s.wanted), func(name string) bool { return find(header.names, name) == "" }))
		width := widthOf(header.written)
		// A title is narrower than the header. After a line that is as wide, one wanted name may just be a value.
		followsTitles := width > s.widest[delimiter] || found > 1
		s.widest[delimiter] = max(width, s.widest[delimiter])
		better := found > s.found || s.found == 0 && width > s.width
		if followsTitles && better {
			s.best = header
			s.found = found
			s.width = width
		}
	}
}

// widthOf counts the filled cells of a line, and the empty ones that pandas writes above its index.
func widthOf(cells []rawCell) int {
	filled := len(slices.DeleteFunc(slices.Clone(cells), func(c rawCell) bool { return !c.isFilled() }))
	if first := slices.IndexFunc(cells, rawCell.isFilled); filled > 1 && !slices.ContainsFunc(cells[first+filled:], rawCell.isFilled) {
		return first + filled
	}
	return filled
}

// beginsRowWithVector also looks behind the line, because a quoted cell before the vector can have line breaks.
func beginsRowWithVector(line, rest []byte) bool {
	if vectorStart.Match(line) {
		return true
	}
	return slices.ContainsFunc([]byte(delimiters), func(delimiter byte) bool {
		_, row, err := (&splitter{delimiter: delimiter}).split(rest, true)
		return err == nil && vectorStart.Match(row)
	})
}

var vectorStart = regexp.MustCompile(`(^|[,;\t|])\s*"?[\[{(]\s*(np\.|['"]*-?\.?\d)`)

func unnamedColumn(i int) string { return fmt.Sprint("column_", i+1) }

func namesOf(header []rawCell) (names []string) {
	for i, c := range header {
		names = append(names, cmp.Or(strings.TrimSpace(c.text), unnamedColumn(i)))
	}
	return names
}

// isSpaced reports whether a space follows each delimiter of the header, and so belongs to the delimiter.
func (h csvHeader) isSpaced() bool {
	return h.spacedRow || len(h.written) > 1 && !slices.ContainsFunc(h.written[1:], func(c rawCell) bool { return !strings.HasPrefix(c.text, " ") })
}

// quotesSparingly reports whether the writer quotes only where it must. Its "" is then an empty text, and not null.
func (h csvHeader) quotesSparingly() bool {
	return slices.ContainsFunc(h.written, func(c rawCell) bool { return !c.quoted && c.text != "" })
}

// restoreCase undoes the capitals of a header such as ID,Vector,Title, unless the flags spell the names so too.
func (h *csvHeader) restoreCase(wanted []string, o Options) {
	recased := slices.ContainsFunc(wanted, func(name string) bool { return cmp.Or(find(h.names, name), name) != name })
	flagged := slices.Concat(wanted, o.Payload, slices.Sorted(maps.Keys(o.Types)))
	for i, name := range h.names {
		lower := strings.ToLower(name)
		if spelled := find(flagged, name); spelled != "" {
			lower = spelled
		} else if !recased || camelCase.MatchString(name) {
			continue
		}
		if lower != name && !slices.Contains(h.names, lower) {
			o.Note("the column %s is read as %s", name, lower)
			h.names[i] = lower
		}
	}
}

var camelCase = regexp.MustCompile(`\p{Ll}\p{Lu}`)
