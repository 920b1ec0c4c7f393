package vectorfile

import (
	"bytes"
	"errors"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// asMatrix recognizes the first line of a file that has only numbers and no header, as numpy.savetxt writes it.
func asMatrix(at csvHeader, line string) (csvHeader, bool) {
	delimiter := strings.IndexAny(line, ",;\t| ")
	if delimiter < 0 {
		return at, false
	}
	at.delimiter = line[delimiter]
	var numbers []float64
	for text := range strings.SplitSeq(strings.TrimRight(line, string(at.delimiter)), string(at.delimiter)) {
		number, err := numberInCell(text)
		if err != nil {
			return at, false
		}
		at.names, numbers = append(at.names, strconv.Itoa(len(at.names))), append(numbers, number)
	}
	// Distinct integers are the names of columns, as pandas writes them.
	slices.Sort(numbers)
	return at, hasFraction(line) || len(slices.Compact(numbers)) < len(at.names)
}

func numberInCell(text string) (float64, error) {
	return strconv.ParseFloat(strings.Trim(text, ` "`), 64)
}

// linesOf takes any line ending, and leaves out empty lines.
func linesOf(text []byte) iter.Seq[[]byte] {
	return bytes.FieldsFuncSeq(text, isLineBreak)
}

// respellDimensions undoes what a spreadsheet's format of numbers makes of the header of pandas, such as 1.00E+00.
func respellDimensions(names []string) []string {
	plain := []string{unnamedColumn(0)}
	if names[0] != plain[0] {
		return names
	}
	for i, name := range names[1:] {
		if number, err := numberInCell(name); err != nil || number != float64(i) {
			return names
		}
		plain = append(plain, strconv.Itoa(i))
	}
	return plain
}

func hasFraction(numbers string) bool { return strings.ContainsAny(numbers, ".eE") }

// checkFirstColumn refuses a matrix whose first column may be ids or labels, which would become a dimension, unless a
// flag decides. Among integer vectors, the values need not tell.
func checkFirstColumn(head []byte, delimiter byte, o Options) error {
	if o.VectorColumn == allColumns || o.namesColumn("0") {
		return nil
	}
	for line := range linesOf(head) {
		first, _, _ := strings.Cut(string(line), string(delimiter))
		if _, err := numberInCell(first); err == nil && hasFraction(first) {
			return nil
		}
	}
	return errors.New("it has no header, and its first column has only integers, which can be IDs or a dimension; " +
		"load that column as IDs with --id-column 0, as payload with --payload 0, or as a dimension with --vector-column '*'")
}

// spreadsheetError is a cell such as #N/A or #DIV/0!. Its row must not pass for a comment, or all later rows would get other IDs.
var spreadsheetError = regexp.MustCompile(`^#(N/A|[A-Z/0]+[!?])([,;\t|]|$)`)

func isComment(line []byte) bool {
	return bytes.HasPrefix(line, []byte("#")) && !spreadsheetError.Match(line)
}

// hasMatrixNext reports whether a matrix follows the comments at the start of some text.
func hasMatrixNext(rest []byte, o Options) bool {
	for line := range linesOf(rest) {
		if !isComment(line) {
			matrix, is := asMatrix(csvHeader{}, string(bytes.TrimSpace(line)))
			return is && checkFirstColumn(rest, matrix.delimiter, o) == nil
		}
	}
	return false
}
