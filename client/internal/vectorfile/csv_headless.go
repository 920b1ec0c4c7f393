package vectorfile

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var errNoHeader = errors.New("it has no header; add a first line with the names of the columns, such as id,vector")

// headRow is one of the first rows of a file, with the header that it would be.
type headRow struct {
	csvHeader
	// start is the offset of the row.
	start int
}

// rowsOf returns the first rows with values that follow a place in the head of a file.
func rowsOf(head []byte, at csvHeader, split splitter) iter.Seq[headRow] {
	return func(yield func(headRow) bool) {
		for range maxTitleLines + 1 {
			header, ok := at.next(head[at.offset:], &split)
			if !ok {
				return
			}
			row := headRow{header, at.offset}
			at = header
			if widthOf(header.written) == 0 {
				continue
			}
			at.titles++
			if !yield(row) {
				return
			}
		}
	}
}

// wordCounts is the first line of word2vec's formats: the numbers of the words and of the dimensions.
var wordCounts = regexp.MustCompile(`^\d+ (\d+) ?\r?\n`)

// asWordVectors recognizes the text format of word2vec, fastText and node2vec, in which a quotation mark is a word.
func asWordVectors(head []byte) (csvHeader, bool) {
	counts := wordCounts.FindSubmatch(head)
	if counts == nil {
		return csvHeader{}, false
	}
	dimension, _ := strconv.Atoi(string(counts[1])) // too large a number fits no line
	line, _, _ := bytes.Cut(head[len(counts[0]):], []byte("\n"))
	if dimension < 2 || bytes.Count(bytes.TrimRight(line, " \r"), []byte(" ")) != dimension {
		return csvHeader{}, false
	}
	return csvHeader{delimiter: ' ', offset: len(counts[0]), lines: 1, names: numberedNames(dimension + 1), labels: []string{"0"}, plain: true}, true
}

func numberedNames(count int) (names []string) {
	for i := range count {
		names = append(names, strconv.Itoa(i))
	}
	return names
}

// asLabelled recognizes a file without a header whose rows have texts beside the numbers of a vector, as those of GloVe.
func asLabelled(head []byte, at csvHeader, wanted []string) (csvHeader, bool) {
	for _, delimiter := range []byte("\t;,| ") {
		split := splitter{delimiter: delimiter, unquoted: delimiter == ' ' && head[at.offset] != '"'}
		first, ok := at.next(head[at.offset:], &split)
		cells := withoutEmptyEnd(first.written)
		labels := labelsAmong(cells, wanted)
		if !ok || labels == nil {
			continue
		}
		at.delimiter, at.plain, at.names, at.labels = delimiter, split.unquoted, numberedNames(len(cells)), labels
		at.spacedRow = first.isSpaced()
		return at, at.fitsMostRows(head)
	}
	return at, false
}

func withoutEmptyEnd(cells []rawCell) []rawCell {
	for len(cells) > 0 && !cells[len(cells)-1].isFilled() {
		cells = cells[:len(cells)-1]
	}
	return cells
}

// isNumber also takes a decimal comma.
func (c rawCell) isNumber() bool {
	_, err := numberInCell(strings.Replace(c.text, ",", ".", 1))
	return err == nil
}

// labelsAmong returns the positions of the texts in a row that otherwise is a vector, and nil for any other row or a header.
func labelsAmong(cells []rawCell, wanted []string) (labels []string) {
	var numbers []float64
	for i, c := range cells {
		switch number, err := numberInCell(strings.Replace(c.text, ",", ".", 1)); {
		case err == nil:
			numbers = append(numbers, number)
		case find(wanted, strings.TrimSpace(c.text)) != "" || numberAtEnd.MatchString(c.text):
			return nil
		default:
			labels = append(labels, strconv.Itoa(i))
		}
	}
	if len(numbers) < max(2, len(labels)) || canBeNames(numbers) {
		return nil
	}
	return labels
}

// numberAtEnd is in what is left of a label and a vector in one cell, if the row is split between the numbers.
var numberAtEnd = regexp.MustCompile(`[,;\t|]"?-?\d*\.\d+([eE][-+]?\d+)?$`)

// canBeNames reports whether numbers are distinct integers, as pandas names its columns.
func canBeNames(numbers []float64) bool {
	distinct := slices.Compact(slices.Sorted(slices.Values(numbers)))
	return len(distinct) == len(numbers) && !slices.ContainsFunc(numbers, func(x float64) bool { return x < 0 || x != float64(int64(x)) })
}

// fitsMostRows tells rows without a header from a title that has some numbers.
func (h csvHeader) fitsMostRows(head []byte) bool {
	balance := 0
	for row := range rowsOf(head, h, splitter{delimiter: h.delimiter, unquoted: h.plain}) {
		cells := withoutEmptyEnd(row.written)
		texts := len(slices.DeleteFunc(slices.Clone(cells), rawCell.isNumber))
		switch {
		case len(cells) == len(h.names) && texts == len(h.labels):
			balance++
		case slices.ContainsFunc(cells, func(c rawCell) bool { return find([]string{"id", "vector"}, c.text) != "" }):
			return false
		case row.offset < len(head) || len(head) < bufferSize: // the head may end within a row
			balance--
		}
	}
	return balance > 0
}

// checkLabels refuses labels for which no flag says what they are.
func (h csvHeader) checkLabels(form string, o Options) error {
	open := slices.DeleteFunc(slices.Clone(h.labels), o.namesColumn)
	if len(open) == 0 {
		return nil
	}
	return fmt.Errorf("%s, with a label and %d numbers in each row; its columns count from 0, so load the labels "+
		"as IDs with --id-column %s --name-ids, or as payload with --payload %s",
		form, len(h.names)-len(h.labels), open[0], strings.Join(append(slices.Clone(o.Payload), open...), ","))
}
