package vectorfile

import (
	"bytes"
	"errors"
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
	for text := range strings.SplitSeq(line, string(at.delimiter)) {
		number, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		if err != nil {
			return at, false
		}
		at.names, numbers = append(at.names, strconv.Itoa(len(at.names))), append(numbers, number)
	}
	// Distinct integers are the names of columns, as pandas writes them.
	slices.Sort(numbers)
	return at, hasFraction(line) || len(slices.Compact(numbers)) < len(at.names)
}

func hasFraction(numbers string) bool { return strings.ContainsAny(numbers, ".eE") }

// checkFirstColumn refuses a matrix whose first column may be ids or labels, which would become a dimension.
func checkFirstColumn(head []byte, delimiter byte) error {
	for line := range bytes.Lines(head) {
		first, _, _ := strings.Cut(string(line), string(delimiter))
		if _, err := strconv.ParseFloat(first, 64); err == nil && hasFraction(first) {
			return nil
		}
	}
	return errors.New("it has no header, and its first column has only integers, which can be IDs or a dimension; " +
		"add a first line with the names of the columns, such as id,0,1,2 or 0,1,2,3")
}

// spreadsheetError is a cell such as #N/A or #DIV/0!. Its row must not pass for a comment, or all later rows would get other IDs.
var spreadsheetError = regexp.MustCompile(`^#(N/A|[A-Z/0]+[!?])([,;\t|]|$)`)

func isComment(line []byte) bool {
	return bytes.HasPrefix(line, []byte("#")) && !spreadsheetError.Match(line)
}

// hasMatrixNext reports whether a matrix follows the comments at the start of some text.
func hasMatrixNext(rest []byte) bool {
	for line := range bytes.Lines(rest) {
		if !isComment(line) {
			matrix, is := asMatrix(csvHeader{}, string(bytes.TrimSpace(line)))
			return is && checkFirstColumn(rest, matrix.delimiter) == nil
		}
	}
	return false
}
