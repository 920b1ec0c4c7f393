package vectorfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
)

// jsonShape is how a JSON file holds its rows.
type jsonShape int

const (
	// jsonLinesShape has an object on each line, and jsonSequenceShape objects that are not bound to lines.
	jsonLinesShape jsonShape = iota
	jsonSequenceShape
	// jsonArrayShape is an array of rows, and jsonMemberShape an object with such an array as a member.
	jsonArrayShape
	jsonMemberShape
)

// member describes a member of the first object of a file.
type member struct {
	name   string
	offset int64  // of its value
	start  []byte // the first bytes of its value
}

// maxMembers bounds the members of an object that holds the rows of a whole file.
const maxMembers = 10_000

var (
	listOfObjects = regexp.MustCompile(`^\[\s*\{`)
	listOfLists   = regexp.MustCompile(`^\[\s*\[`)
	listOfNumbers = regexp.MustCompile(`^\[\s*[-\d]`)
	emptyList     = regexp.MustCompile(`^\[\s*\]`)
	firstKey      = regexp.MustCompile(`^\{\s*"([^"]*)"`)
	// pointLists are where the body of an upsert and the answers of a scroll or a query have their points.
	pointLists = []string{"points", "result", "result.points"}
)

// openJSON finds the shape of a file by its first value.
func (f *File) openJSON(c content) (table, error) {
	s, err := c.text()
	if err != nil {
		return nil, err
	}
	file := &jsonFile{content: c, options: f.options}
	scanner := &jsonScanner{from: s.Reader}
	switch first, _ := scanner.peek(); first { // reading the rows reports an error
	case '[':
		file.shape = jsonArrayShape
		return file, nil
	case '{':
	default:
		return file, nil
	}
	head, _ := s.Peek(64)
	if line, _, _ := bytes.Cut(head, []byte("\n")); string(bytes.TrimSpace(line)) == "{" {
		file.shape = jsonSequenceShape
	}
	firstLine := scanner.breaks
	members, err := readMembers(scanner, "")
	if err != nil {
		if len(members) > maxMembers {
			f.unsupported = explainMap(members, f.options)
		}
		if _, wraps := rowsMember(members, f.options); wraps {
			return nil, err
		}
		return file, nil
	}
	lastLine := scanner.breaks
	next, err := scanner.peek()
	if lastLine > firstLine || next == '{' && scanner.breaks == lastLine {
		file.shape = jsonSequenceShape
	}
	if !errors.Is(err, io.EOF) {
		return file, nil
	}
	return f.openDocument(file, members)
}

// readMembers reads an object. The members of its member result count as its own, as result.NAME.
func readMembers(s *jsonScanner, prefix string) (members []member, err error) {
	if err := s.expect('{'); err != nil {
		return nil, err
	}
	for first := true; len(members) <= maxMembers; first = false {
		if more, err := s.more('}', first); !more || err != nil {
			return members, err
		}
		name, err := s.key()
		if err != nil {
			return members, err
		}
		next, _ := s.peek() // skipping reports an error
		var found []member
		if prefix+name == "result" && next == '{' {
			found, err = readMembers(s, "result.")
		} else {
			start, _ := s.from.Peek(256)
			found = []member{{prefix + name, s.offset, bytes.Clone(start)}}
			err = s.skip()
		}
		members = append(members, found...)
		if err != nil {
			return members, err
		}
	}
	return members, errors.New("the object has too many members")
}

// openDocument opens a file that is a single object: a row, or a wrapper around all rows.
func (f *File) openDocument(file *jsonFile, members []member) (table, error) {
	if f.format != Points && isByColumn(members, f.options) {
		return f.openColumns(file.content, members)
	}
	// This is what pandas writes with orient="split".
	columns, hasColumns := memberNamed(members, "columns")
	if data, has := memberNamed(members, "data"); has && hasColumns && listOfLists.Match(data.start) {
		file.shape = jsonMemberShape
		file.offset = data.offset
		return file, file.readNames(columns)
	}
	rows, wraps := rowsMember(members, f.options)
	if !wraps {
		f.unsupported = explainMap(members, f.options)
		return file, nil
	}
	file.shape = jsonMemberShape
	file.offset = rows.offset
	if slices.Contains(pointLists, rows.name) && file.hasPoints() {
		f.format = Points
	}
	f.options.Note("reading the rows in the member %s, and nothing else of the file", rows.name)
	return file, nil
}

func memberNamed(members []member, name string) (member, bool) {
	at := slices.IndexFunc(members, func(m member) bool { return m.name == name })
	if at < 0 {
		return member{}, false
	}
	return members[at], true
}

// isWanted reports whether a name is that of the id, the vector or the text of a row.
func isWanted(name string, o Options) bool {
	wanted := []string{cmp.Or(o.IDColumn, "id"), cmp.Or(o.VectorColumn, "vector"), o.TextColumn, extrasColumn}
	return find(wanted, name) != ""
}

// rowsMember returns the only member that is a list of rows, unless the object is a row itself.
func rowsMember(members []member, o Options) (member, bool) {
	var lists []member
	for _, m := range members {
		usual := m.name == "data" || slices.Contains(pointLists, m.name)
		switch {
		case isWanted(m.name, o) || listOfNumbers.Match(m.start):
			return member{}, false
		case listOfObjects.Match(m.start), usual && (emptyList.Match(m.start) || listOfLists.Match(m.start)):
			lists = append(lists, m)
		}
	}
	if len(lists) != 1 {
		return member{}, false
	}
	return lists[0], true
}

// isByColumn recognizes what pandas writes by default: an object for each column, with the same keys for the rows.
func isByColumn(members []member, o Options) bool {
	if !shareFirstKey(members) {
		return false
	}
	hasWanted := slices.ContainsFunc(members, func(m member) bool { return isWanted(m.name, o) })
	return hasWanted || string(firstKey.FindSubmatch(members[0].start)[1]) == "0"
}

// shareFirstKey reports whether there are members, and all are objects that begin with the same key.
func shareFirstKey(members []member) bool {
	keys := map[string]bool{}
	for _, m := range members {
		key := firstKey.FindSubmatch(m.start)
		if key == nil {
			return false
		}
		keys[string(key[1])] = true
	}
	return len(keys) == 1
}

// hasPoints reports whether the first row has only the members of a point object.
func (j *jsonFile) hasPoints() bool {
	r, err := j.records(0, nil)
	if err != nil {
		return false
	}
	first, _ := r.next() // reading the rows reports an error
	return !slices.ContainsFunc(first, func(f field) bool { return !slices.Contains(pointMembers, f.name) })
}

// readNames reads the names of the columns, which may be numbers.
func (j *jsonFile) readNames(columns member) error {
	_, scanner, err := j.scannerAt(columns.offset)
	if err != nil {
		return err
	}
	const maxNames = 1 << 20
	text, err := scanner.value(maxNames)
	if err != nil {
		return err
	}
	var names []json.RawMessage
	if err := json.Unmarshal(text, &names); err != nil {
		return errors.New("its member columns is not a list of names")
	}
	j.names = []string{}
	for _, raw := range names {
		name, err := keyOf(raw)
		if err != nil {
			name = strings.TrimSpace(string(raw))
		}
		j.names = append(j.names, name)
	}
	return nil
}
