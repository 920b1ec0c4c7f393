package vectorfile

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"
)

// cellKinds is the set of the kinds that the cells of a column have.
type cellKinds uint32

const (
	integerCells    cellKinds = 1 << iota
	longCells                 // integers that a float64 rounds
	pointCells                // 1.5
	groupedCells              // 1.234, where the point may separate thousands
	roundCells                // 1.200, which is also grouped
	semicolonCells            // grouped between semicolons, where the decimal separator is usually a comma
	commaCells                // 1,5
	commaGroupCells           // 1,234, where the comma may separate thousands
	nanCells
	missingCells // NULL and n/a, which are text unless the column has numbers
	booleanCells
	letterCells    // t and f
	containerCells // lists and objects
	textCells
	// As numbers, the following would lose something.
	zeroCells      // 01067
	preciseCells   // more digits than a payload holds
	quotedCells    // "12" in a file that leaves other numbers unquoted
	respelledCells // 1.10 beside 1.1

	anyGroupedCells = groupedCells | roundCells | semicolonCells
	numberCells     = integerCells | longCells | pointCells | anyGroupedCells | commaCells | commaGroupCells
)

var (
	// An exponent without a sign or a point, as in 12e45, may be a hash.
	numberCell  = regexp.MustCompile(`^-?(0|[1-9]\d*)([.,]\d+([eE][-+]?\d{1,3})?|[eE][-+]\d{1,3})?$`)
	groupedCell = regexp.MustCompile(`^-?[1-9]\d{0,2}[.,]\d{3}$`)
	// A leading zero or plus belongs to a postal code or a telephone number.
	zeroCell = regexp.MustCompile(`^(-?0\d|\+\d)[\d.]*$`)
)

// kindOf returns the kind of a cell without spaces around it. The delimiter is 0 outside of CSV.
func kindOf(text string, delimiter byte) cellKinds {
	switch text {
	case "":
		return textCells
	case "t", "f":
		return letterCells
	case "NaN", "nan", "inf", "-inf", "Infinity", "-Infinity":
		return nanCells
	case "NULL", "null", "None", "NA", "N/A", "n/a", "#N/A":
		return missingCells
	}
	switch {
	case isBracketed(text):
		return containerCells
	case strings.EqualFold(text, "true") || strings.EqualFold(text, "false"):
		return booleanCells
	case !isNumberStart(text[0]) && text[0] != '+':
		return textCells
	case numberCell.MatchString(text):
		return kindOfNumber(text, delimiter)
	case zeroCell.MatchString(text):
		return zeroCells
	}
	return textCells
}

func kindOfNumber(text string, delimiter byte) cellKinds {
	if !strings.ContainsAny(text, ".,eE") {
		return kindOfInteger(text)
	}
	if !fitsFloat(text) {
		return preciseCells
	}
	grouped := len(text) <= len("-123.456") && groupedCell.MatchString(text)
	if strings.Contains(text, ",") {
		return kindOfCommaNumber(grouped, delimiter)
	}
	switch {
	case !grouped:
		return pointCells
	case delimiter == ';':
		return groupedCells | semicolonCells
	case strings.HasSuffix(text, "0"):
		return groupedCells | roundCells
	}
	return groupedCells
}

func kindOfInteger(text string) cellKinds {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil:
		return preciseCells
	case n > 1<<53 || n < -1<<53:
		return longCells
	}
	return integerCells
}

func kindOfCommaNumber(grouped bool, delimiter byte) cellKinds {
	switch {
	case delimiter == ',' || delimiter == 0:
		return textCells
	case grouped && delimiter != ';':
		return commaGroupCells
	}
	return commaCells
}

// fitsFloat reports whether a float64 keeps the digits of a number. One with an exponent was a float before, however
// many digits its writer has printed.
func fitsFloat(text string) bool {
	const maxDigits = 17
	if strings.ContainsAny(text, "eE") {
		_, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
		return err == nil
	}
	significant := strings.Trim(text, "-0.,")
	return len(significant)-strings.Count(significant, ".")-strings.Count(significant, ",") <= maxDigits
}

func isBracketed(text string) bool {
	if len(text) < 2 {
		return false
	}
	at := strings.IndexByte("[{(", text[0])
	return at >= 0 && text[len(text)-1] == "]})"[at]
}

// only reports whether there are no other kinds than these, and missing numbers.
func (k cellKinds) only(kinds cellKinds) bool { return k&^(kinds|nanCells) == 0 }

func (k cellKinds) has(kinds cellKinds) bool { return k&kinds != 0 }

// guess returns the type that holds all cells, and the reason if that is text although they look like something else.
func (k cellKinds) guess(postgres bool) (t Type, reason string) {
	if k.isText() {
		return Text, ""
	}
	k &^= missingCells
	if loss := k.lossAsNumbers(); loss != "" {
		return Text, loss
	}
	switch {
	case k.only(integerCells | longCells):
		return Integer, ""
	case k.only(integerCells|anyGroupedCells) && k.mayGroupThousands():
		return Text, "the point may separate thousands"
	case k.only(integerCells | commaGroupCells):
		return Text, "the comma may separate thousands"
	case k.only(integerCells | pointCells | anyGroupedCells), k.only(integerCells | commaCells | commaGroupCells):
		return Float, ""
	case k.only(booleanCells), k.only(letterCells) && postgres:
		return Bool, ""
	case k.only(letterCells):
		return Text, "t and f without a sign of PostgreSQL"
	}
	return Text, "cells of different types"
}

func (k cellKinds) isText() bool {
	onlyContainers := k.only(containerCells) && k.has(containerCells)
	hasWords := k.has(textCells) || k.has(missingCells) && !k.has(numberCells)
	return k == 0 || hasWords || onlyContainers
}

// lossAsNumbers returns what the cells would lose as numbers, or "".
func (k cellKinds) lossAsNumbers() string {
	switch {
	case k.has(zeroCells):
		return "a leading zero or plus"
	case k.has(preciseCells):
		return "too many digits for a number"
	case k.has(respelledCells):
		return "numbers that differ only in a last zero"
	case k.has(quotedCells):
		return "quoted, unlike other numbers"
	}
	return ""
}

// mayGroupThousands reports whether the point in a cell such as 1.200 may separate thousands.
func (k cellKinds) mayGroupThousands() bool {
	// No program writes 1.200 beside 950 for two numbers of one column.
	return k.has(semicolonCells) || k.has(roundCells) && k.has(integerCells)
}

// cellStats describes the cells of a column.
type cellStats struct {
	kinds cellKinds
	// ruledOut has the syntaxes in which some cell is no list or object, and evident those in which some cell has
	// several elements. A word in brackets alone may be text, such as [deleted].
	ruledOut, evident syntax
	// elements has the kinds of the values inside of lists and objects, by their paths.
	elements map[string]cellKinds
}

// maxPaths bounds the paths of a column whose keys are data. The values at further ones are text.
const maxPaths = 1000

// add takes a cell into account, and returns its kind.
func (s *cellStats) add(text string, delimiter byte) cellKinds {
	kind := kindOf(text, delimiter)
	s.kinds |= kind
	if kind != containerCells || !s.kinds.only(containerCells) {
		return kind
	}
	if s.ruledOut&jsonSyntax == 0 && !json.Valid([]byte(text)) {
		s.ruledOut |= jsonSyntax
	}
	for _, syntax := range literalSyntaxes {
		if s.ruledOut&syntax == 0 {
			s.addLiteral(text, syntax)
		}
	}
	return kind
}

func (s *cellStats) addLiteral(text string, syntax syntax) {
	parser := literalParser{rest: text, syntax: syntax}
	value, err := parser.parse()
	if err != nil {
		s.ruledOut |= syntax
		return
	}
	if parser.evident {
		s.evident |= syntax
	}
	if syntax == pythonSyntax {
		return // its values have types
	}
	mapLeaves(value, "", func(path string, leaf any) any {
		if word, is := leaf.(bare); is {
			s.addElements(path, kindOf(string(word), 0))
		} else if leaf != nil {
			s.addElements(path, textCells)
		}
		return leaf
	})
}

func (s *cellStats) addElements(path string, kinds cellKinds) {
	if s.elements == nil {
		s.elements = map[string]cellKinds{}
	}
	if len(s.elements) < maxPaths || s.elements[path] != 0 {
		s.elements[path] |= kinds
	}
}

func (s *cellStats) merge(other cellStats) {
	s.kinds |= other.kinds
	s.ruledOut |= other.ruledOut
	s.evident |= other.evident
	for path, kinds := range other.elements {
		s.addElements(path, kinds)
	}
}

// syntax returns the syntax in which all cells are lists or objects, or 0.
func (s cellStats) syntax(postgres bool) syntax {
	if !s.kinds.has(containerCells) || !s.kinds.only(containerCells) {
		return 0
	}
	possible := (jsonSyntax | pythonSyntax | s.evident) &^ s.ruledOut
	if postgres {
		possible |= postgresSyntax &^ s.ruledOut
	}
	return possible & -possible // the lowest bit, which is the least ambiguous syntax
}
