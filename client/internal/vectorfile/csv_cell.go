package vectorfile

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// cellTypes is the set of the types that the cells of a column have.
type cellTypes uint8

const (
	integerCells cellTypes = 1 << iota
	pointCells             // 1.5
	commaCells             // 1,5
	booleanCells
	jsonCells // lists and objects
	textCells
)

// A leading zero or plus belongs to a postal code or a telephone number.
var numberCell = regexp.MustCompile(`^-?(0|[1-9]\d*)([.,]\d+([eE][-+]?\d{1,2})?|[eE][-+]\d{1,2})?$`)

// with adds the type of a cell.
func (t cellTypes) with(text string, delimiter rune) cellTypes {
	switch text = strings.TrimSpace(text); {
	case t&textCells != 0:
	case text[0] == '[' || text[0] == '{':
		if json.Valid([]byte(text)) {
			return t | jsonCells
		}
	case strings.EqualFold(text, "true") || strings.EqualFold(text, "false"):
		return t | booleanCells
	case text == "NaN" || text == "nan":
		return t | pointCells
	case !numberCell.MatchString(text):
	case strings.Contains(text, ","):
		if delimiter == ';' { // elsewhere it may separate thousands
			return t | commaCells
		}
	case strings.ContainsAny(text, ".eE"):
		return t | pointCells
	default:
		if _, err := strconv.ParseInt(text, 10, 64); err == nil {
			return t | integerCells
		}
	}
	return t | textCells
}

// cell is a cell of CSV that is not empty, with the types of its column.
type cell struct {
	text  string
	types cellTypes
}

// value returns the cell in the type that holds all of its column.
func (c cell) value() any {
	switch text := strings.TrimSpace(c.text); c.types {
	case integerCells:
		return decimal(text)
	case pointCells, pointCells | integerCells, commaCells, commaCells | integerCells:
		x, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
		if err != nil {
			return err
		}
		return x
	case booleanCells:
		return strings.EqualFold(text, "true")
	case jsonCells:
		return json.RawMessage(text)
	}
	return c.text
}
