package vectorfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// With another delimiter, a vector without brackets or a number with a decimal comma looks like several cells. Its row is
// then wider than the header, and would pass for it.

// headerAboveNumbers returns the header above the first row of numbers. The rows must fit under it as far as the widest line.
func headerAboveNumbers(head []byte, widest csvHeader) (best csvHeader, found bool) {
	for _, delimiter := range []byte(delimiters) {
		header, is := headerWith(delimiter, head, widest.offset)
		// A single cell is a title, unless it names the vector, and no names of dimensions follow.
		isTitle := len(header.names) == 1 && (!namesOnlyVector(header.names[0]) || widest.namesOnlyDimensions())
		if is && !isTitle && widthOf(header.written) > widthOf(best.written) {
			best, found = header, true
		}
	}
	return best, found
}

func headerWith(delimiter byte, head []byte, until int) (header csvHeader, found bool) {
	for row := range rowsOf(head, csvHeader{}, splitter{delimiter: delimiter}) {
		if found && row.start >= until {
			break
		}
		cells := withoutEmptyEnd(row.written)
		found = found || hasVectorNumbers(cells)
		fits := len(cells) <= len(header.names) && (len(row.written) > 1 || len(header.names) == 1)
		if found && !fits {
			return header, false
		}
		if !found && widthOf(cells) > widthOf(header.written) {
			header = row.csvHeader
		}
	}
	return header, found
}

func namesOnlyVector(line string) bool {
	return namesVector(line) && !strings.ContainsAny(line, delimiters)
}

func (h csvHeader) namesOnlyDimensions() bool {
	return len(dimensionColumns(h.names)[""]) == len(h.names)
}

// bareVectorStart is a fraction and another number, or three integers.
var bareVectorStart = regexp.MustCompile(`^\s*(-?\d*\.\d+([eE][-+]?\d+)?[,;|\s]+-?\.?\d|(-?\d+[,;|\s]+)(-?\d*\.\d|-?\d+[,;|\s]+-?\d))`)

// hasVectorNumbers reports whether a cell begins like a vector without brackets, or most cells are fractions.
func hasVectorNumbers(cells []rawCell) bool {
	fractions := 0
	for _, c := range cells {
		if c.isNumber() {
			fractions += min(1, strings.Count(c.text, ".")+strings.Count(c.text, ","))
		} else if bareVectorStart.MatchString(c.text) {
			return true
		}
	}
	return 2*fractions > len(cells) || fractions > 1 && 2*fractions == len(cells)
}

// checkIsNoRow refuses a line of numbers as the header.
func (h csvHeader) checkIsNoRow() error {
	var texts []string
	for _, c := range h.written {
		texts = append(texts, c.text)
	}
	line := []byte(strings.Join(texts, string(h.delimiter)))
	isRow := slices.ContainsFunc([]byte(delimiters), func(delimiter byte) bool {
		row, _ := csvHeader{}.next(line, &splitter{delimiter: delimiter, unquoted: true})
		return len(row.written) > 1 && hasVectorNumbers(row.written)
	})
	switch {
	case !isRow || len(dimensionColumns(h.names)[""]) > len(h.names)/2:
		return nil
	case h.titles == 0:
		return fmt.Errorf("line %d is the row %q, so %w", h.lines, clip(line), errNoHeader)
	}
	return fmt.Errorf("line %d is the row %q, and has more cells than the lines above it; quote vectors and texts that contain %q, "+
		"or add a header with a name for each cell", h.lines, clip(line), h.delimiter)
}
