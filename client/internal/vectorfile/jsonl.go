package vectorfile

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
)

// jsonFile has an object on each line, an array of objects, or indented objects one after the other.
type jsonFile struct {
	content
	maxLine int
	points  bool
}

// pointList is how the body of an upsert and the answer of a scroll or a query begin.
var pointList = regexp.MustCompile(`^(\{\s*"(result|points)"\s*:\s*)+\[\s*[{\]]`)

func (*jsonFile) header() (int64, []string) { return -1, nil }

func (j *jsonFile) records(row int64, _ *layout) (records, error) {
	s, err := j.text()
	if err != nil {
		return nil, err
	}
	head, _ := s.Peek(4096) // reading reports an error
	head = bytes.TrimSpace(head)
	first, _, _ := bytes.Cut(head, []byte("\n"))
	if array := bytes.HasPrefix(head, []byte("[")) || j.points && pointList.Match(head); array || string(bytes.TrimSpace(first)) == "{" {
		return newJSONValues(s, j.maxLine, array, row)
	}
	c := &jsonLines{stream: s, maxLine: j.maxLine}
	for skipped := range row {
		if _, err := c.nextLine(); errors.Is(err, errEnd) {
			return nil, fmt.Errorf("the file has %d rows", skipped)
		} else if err != nil {
			return nil, err
		}
	}
	return c, nil
}

// jsonLines reads an object from each line that is not empty.
type jsonLines struct {
	stream
	maxLine, number int
	text            []byte
	record          []field
}

func (c *jsonLines) line() int { return c.number }

func (c *jsonLines) next() ([]field, error) {
	line, err := c.nextLine()
	if err != nil {
		return nil, err
	}
	if c.record, err = appendMembers(c.record[:0], line); err != nil {
		return nil, fmt.Errorf("line %d: %w", c.number, err)
	}
	return c.record, nil
}

// nextLine returns the next line that is not empty, until the following call.
func (c *jsonLines) nextLine() ([]byte, error) {
	for {
		c.text = c.text[:0]
		c.number++
		for {
			piece, err := c.ReadSlice('\n')
			if len(c.text)+len(piece) > c.maxLine {
				return nil, fmt.Errorf("line %d: it is longer than %d bytes", c.number, c.maxLine)
			}
			c.text = append(c.text, piece...)
			if errors.Is(err, bufio.ErrBufferFull) {
				continue
			}
			if errors.Is(err, io.EOF) && len(c.text) == 0 {
				return nil, errEnd
			}
			if err != nil && !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("line %d: %w", c.number, err)
			}
			break
		}
		if line := bytes.TrimSpace(c.text); len(line) > 0 {
			return line, nil
		}
	}
}

// appendMembers reads a JSON object.
func appendMembers(record []field, line []byte) ([]field, error) {
	if !utf8.Valid(line) {
		return nil, errors.New("it is not valid UTF-8")
	}
	var columns map[string]json.RawMessage
	if err := json.Unmarshal(line, &columns); err != nil {
		var syntax *json.SyntaxError
		if errors.As(err, &syntax) {
			return nil, fmt.Errorf("it is not JSON: %w, at byte %d", err, syntax.Offset)
		}
		return nil, errors.New("it is not a JSON object")
	}
	if columns == nil {
		return nil, errors.New("it is null, not a JSON object")
	}
	for name, value := range columns {
		record = append(record, field{name, value})
		if strings.ContainsRune(name, utf8.RuneError) { // encoding/json puts it in the place of half a character
			if err := jsonvalue.CheckSurrogates(line); err != nil {
				return nil, err
			}
		}
	}
	return record, nil
}
