package vectorfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

var (
	errNoVector     = errors.New("it is not a list of numbers")
	errQuotedNumber = errors.New("a number in quotation marks is text; write the vectors as numbers, as map(tonumber) of jq does")
)

// checkQuotes returns an error if an element of a vector would be a number without its quotation marks.
func checkQuotes(at int, element string) error {
	if !strings.ContainsAny(element, `"'`) || !(rawCell{text: strings.Trim(element, `"' `)}).isNumber() {
		return nil
	}
	return fmt.Errorf("number %d of the vector is %s: %w", at, clip([]byte(element)), errQuotedNumber)
}

// denseOf reads a dense vector from a list of numbers of any type, or from text.
func denseOf(value any) ([]float32, error) {
	switch x := value.(type) {
	case error:
		return nil, x
	case []float32:
		return x, nil
	case []any:
		return denseOfList(x)
	case map[string]any:
		if x["type"] == int64(1) { // a DenseVector of Spark ML
			return denseOf(x["values"])
		}
	case json.RawMessage:
		if x[0] == '{' {
			return nil, fmt.Errorf("%w; named vectors need --format points", errNoVector)
		} else if x[0] != '"' {
			return parseVector(x)
		}
	}
	text, err := textOf(value)
	if err != nil {
		return nil, errNoVector
	}
	return denseOfText(strings.TrimSpace(text))
}

func denseOfList(list []any) (v []float32, err error) {
	v = make([]float32, len(list))
	for i, element := range list {
		switch x := element.(type) {
		case float64:
			v[i], err = narrow(x)
		case float32:
			v[i] = x
		case int64:
			v[i] = float32(x)
		case uint64:
			v[i] = float32(x)
		case decimal:
			v[i], err = parseNumber(string(x))
		case nil:
			return nil, fmt.Errorf("number %d of the vector is null", i)
		case string:
			if err := checkQuotes(i, strconv.Quote(x)); err != nil {
				return nil, err
			}
			return nil, errNoVector
		default:
			return nil, errNoVector
		}
		if err != nil {
			return nil, fmt.Errorf("number %d of the vector: %w", i, err)
		}
	}
	return v, nil
}

// numpyScalar is how Python prints an element of list(array).
var numpyScalar = regexp.MustCompile(`np\.\w+\(([^)]*)\)`)

// denseOfText reads [1,2] of JSON and pgvector, {1,2} of PostgreSQL, (1, 2) of Python, [1. 2.] of NumPy, and several numbers
// without brackets.
func denseOfText(text string) ([]float32, error) {
	if !isBracketed(text) {
		return denseOfBare(text)
	}
	text = text[1 : len(text)-1]
	if strings.Contains(text, "np.") {
		text = numpyScalar.ReplaceAllString(text, "$1")
	}
	return parseNumbers(text, ",")
}

// denseOfBare reads numbers between commas, semicolons, bars or spaces.
func denseOfBare(text string) ([]float32, error) {
	end := strings.IndexAny(text, ",;| \t\r\n")
	if end < 0 {
		return nil, errNoVector
	}
	if _, err := strconv.ParseFloat(text[:end], 64); err != nil {
		return nil, errNoVector
	}
	separator := ","
	if next := strings.TrimSpace(text[end:])[:1]; next == ";" || next == "|" {
		separator = next
	}
	v, err := parseNumbers(strings.TrimSuffix(text, separator), separator)
	if len(v) == 1 {
		return nil, errNoVector
	}
	return v, err
}

// isBare reports whether a value is text without brackets around it.
func isBare(value any) bool {
	text, err := textOf(value)
	return err == nil && !isBracketed(strings.TrimSpace(text))
}

// parseNumbers splits at spaces if the text lacks the separator.
func parseNumbers(text, separator string) (v []float32, err error) {
	items := strings.FieldsSeq(text)
	if strings.Contains(text, separator) {
		items = strings.SplitSeq(text, separator)
	}
	for item := range items {
		x, err := parseNumber(strings.TrimSpace(item))
		if err != nil {
			if err := checkQuotes(len(v), strings.TrimSpace(item)); err != nil {
				return nil, err
			}
			return nil, fmt.Errorf("number %d of the vector: %w", len(v), err)
		}
		v = append(v, x)
		if len(v) > MaxDimension {
			return nil, fmt.Errorf("a vector has at most %d dimensions", MaxDimension)
		}
	}
	return v, nil
}

func parseNumber(text string) (float32, error) {
	x, err := strconv.ParseFloat(text, 32)
	switch {
	case text == "...":
		return 0, errors.New("NumPy has left out numbers; write the file again with tolist()")
	case err != nil:
		return 0, fmt.Errorf("%.40q is not a 32-bit number", text)
	}
	return float32(x), nil
}

// parseVector reads a list of numbers from valid JSON. encoding/json would take several times as long, and null for 0.
func parseVector(raw []byte) ([]float32, error) {
	if raw[0] != '[' {
		return nil, errNoVector
	}
	list := bytes.TrimSpace(raw[1 : len(raw)-1])
	if len(list) == 0 {
		return nil, nil
	}
	v := make([]float32, 0, min(1+bytes.Count(list, []byte{','}), MaxDimension+1))
	for more := true; more; {
		var item []byte
		item, list, more = bytes.Cut(list, []byte{','})
		item = bytes.TrimSpace(item)
		if item[0] == '[' {
			return nil, errors.New("the vector is a list of lists; remove the outer brackets, or load multi-vectors with --format points")
		}
		// Valid JSON begins a number like this; what ParseFloat takes besides (0x, inf, underscores) is not valid JSON.
		if !isNumberStart(item[0]) {
			if err := checkQuotes(len(v), string(item)); err != nil {
				return nil, err
			}
			return nil, fmt.Errorf("number %d of the vector is %s", len(v), clip(item))
		}
		x, err := strconv.ParseFloat(string(item), 32)
		if err != nil {
			return nil, fmt.Errorf("number %d of the vector: %s is too large for a 32-bit number", len(v), clip(item))
		}
		if len(v) == MaxDimension {
			return nil, fmt.Errorf("a vector has at most %d dimensions", MaxDimension)
		}
		v = append(v, float32(x))
	}
	return v, nil
}

func clip(b []byte) string {
	const most = 40
	if len(b) > most {
		return string(bytes.ToValidUTF8(b[:most], nil)) + "…"
	}
	return string(b)
}
