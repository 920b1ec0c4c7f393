package vectorfile

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
)

// asMatrix recognizes the first line of a file that has only numbers and no header, as numpy.savetxt writes it. A line of
// rising integers is a header, such as that of pandas.
func asMatrix(at csvHeader, line string) (csvHeader, bool) {
	delimiter := strings.IndexAny(line, ",;\t| ")
	if delimiter < 0 {
		return at, false
	}
	at.delimiter = line[delimiter]
	isHeader, last := true, 0.0
	for text := range strings.SplitSeq(line, string(at.delimiter)) {
		number, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		if err != nil {
			return at, false
		}
		isHeader = isHeader && !isFraction(text) && (at.names == nil || number > last)
		at.names, last = append(at.names, strconv.Itoa(len(at.names))), number
	}
	return at, !isHeader
}

func isFraction(number string) bool { return strings.ContainsAny(number, ".eE") }

// checkFirstColumn refuses a matrix whose first column may be ids or labels, which would become a dimension. A column with a
// fraction is neither, and nor is one that has only zeros.
func checkFirstColumn(head []byte, delimiter byte) error {
	rows, zeros := 0, 0
	for line := range bytes.Lines(head) {
		first, _, _ := strings.Cut(string(line), string(delimiter))
		number, err := strconv.ParseFloat(first, 64)
		switch {
		case err != nil:
			continue // reading that row reports it
		case isFraction(first):
			return nil
		case number == 0:
			zeros++
		}
		rows++
	}
	if rows > 1 && zeros == rows {
		return nil
	}
	return errors.New("it has no header, and its first column has only integers, which can be IDs or a dimension; " +
		"add a first line with the names of the columns, such as id,0,1,2 or 0,1,2,3")
}

// hasMatrixNext reports whether a matrix follows the comments at the start of some text.
func hasMatrixNext(rest []byte) bool {
	for line := range bytes.Lines(rest) {
		if line[0] != '#' {
			_, is := asMatrix(csvHeader{}, string(bytes.TrimSpace(line)))
			return is
		}
	}
	return false
}
