package jsonvalue

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Parse reads a payload value; numbers without fraction stay whole.
func Parse(raw []byte) (any, error) {
	if err := CheckSurrogates(raw); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	return numbers(value)
}

// CheckSurrogates refuses half of a surrogate pair in valid JSON, such as \ud83d alone. It is no character, and
// encoding/json would replace it.
func CheckSurrogates(raw []byte) error {
	for {
		at := bytes.IndexByte(raw, '\\')
		if at < 0 {
			return nil
		}
		raw = raw[at:]
		first, ok := escapedUnit(raw)
		if !ok {
			raw = raw[2:] // another escape, such as \\
			continue
		}
		escape := raw[:6]
		raw = raw[6:]
		if !utf16.IsSurrogate(first) {
			continue
		}
		second, ok := escapedUnit(raw)
		if !ok || utf16.DecodeRune(first, second) == utf8.RuneError {
			return fmt.Errorf("%s is half of a character", escape)
		}
		raw = raw[6:]
	}
}

// escapedUnit returns the UTF-16 unit of an escape such as \u00e9 at the start of valid JSON.
func escapedUnit(raw []byte) (rune, bool) {
	if len(raw) < 6 || raw[0] != '\\' || raw[1] != 'u' {
		return 0, false
	}
	unit, err := strconv.ParseUint(string(raw[2:6]), 16, 16)
	return rune(unit), err == nil
}

func numbers(value any) (any, error) {
	var err error
	switch x := value.(type) {
	case json.Number:
		return number(string(x))
	case []any:
		for i := range x {
			if x[i], err = numbers(x[i]); err != nil {
				return nil, err
			}
		}
	case map[string]any:
		for key := range x {
			if x[key], err = numbers(x[key]); err != nil {
				return nil, err
			}
		}
	}
	return value, nil
}

func number(text string) (any, error) {
	if !bytes.ContainsAny([]byte(text), ".eE") {
		whole, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%.40s does not fit into a signed 64-bit integer, the largest integer of a payload", text)
		}
		return whole, nil
	}
	x, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return nil, fmt.Errorf("%.40s is too large for a 64-bit number", text)
	}
	return x, nil
}
