package vectorfile

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// field is a value of a record: a json.RawMessage, a cell, a []float32, a payload value that may contain uint64 and
// NaN, nil for null, or the error that reading it gave. An error counts only if the column is used.
type field struct {
	name  string
	value any
}

// table is a file with columns.
type table interface {
	// header returns the number of rows or -1, and the names of the columns, or nil if each record has its own.
	header() (rows int64, names []string)
	// records starts at a row. It may leave out the columns that the layout does not use.
	records(row int64, l *layout) (records, error)
}

type records interface {
	// next is errEnd at the end. The slice is valid until the next call.
	next() ([]field, error)
	// line returns the line of the last record, or 0.
	line() int
	share() float64
	close()
}

// skipRecords is for formats that cannot seek.
func skipRecords(r records, rows int64) (records, error) {
	for row := range rows {
		_, err := r.next()
		if err == nil || isBadRow(err) {
			continue
		}
		r.close()
		if errors.Is(err, errEnd) {
			return nil, fmt.Errorf("the file has %d rows", row)
		}
		return nil, err
	}
	return r, nil
}

// layout says which columns of a table are what. Its names are spelled as in the file, and empty if there is no such
// column.
type layout struct {
	table            table
	options          Options
	points           bool
	id, vector, text string
	// dimensions has the position in the vector of each column, if there is a column for each dimension.
	dimensions map[string]int
}

// newLayout sets o.Number for a table that has nothing but the numbers of its vectors.
func newLayout(t table, format Format, o *Options) (*layout, error) {
	l := &layout{table: t, options: *o, points: format == Points}
	rows, names := t.header()
	seen := map[string]bool{}
	for _, name := range names {
		if seen[name] {
			return nil, fmt.Errorf("there are two columns %s; rename one", name)
		}
		seen[name] = true
	}
	if rows == 0 {
		return l, nil
	}
	if names == nil {
		var err error
		if names, err = l.firstNames(); names == nil {
			return l, err
		}
	}
	if slices.Contains(names, "payload") && format == JSONLines {
		o.Note("the column payload is loaded as a field of that name; for Qdrant's own point objects, use --format points")
	}
	err := l.choose(names)
	o.Number = l.options.Number
	return l, err
}

func missingColumn(name string, names []string, remedy string) error {
	const most = 20
	list := strings.Join(names[:min(most, len(names))], ", ")
	if len(names) > most {
		list += fmt.Sprintf(" and %d more", len(names)-most)
	}
	return fmt.Errorf("there is no column %s; the file has %s; %s", name, list, remedy)
}

func (l *layout) choose(names []string) error {
	if err := l.chooseID(names); err != nil {
		return err
	}
	text := l.options.TextColumn
	if l.points && text != "" {
		return errors.New("--embed does not read points; load them, and run vector copy --embed")
	}
	l.text = find(names, text)
	if l.text == "" && text != "" {
		return missingColumn(text, names, "name one of them with --embed")
	}
	return l.chooseVector(names)
}

func (l *layout) chooseID(names []string) error {
	if l.options.Number {
		return nil
	}
	id := cmp.Or(l.options.IDColumn, "id")
	l.id = find(names, id)
	switch {
	case l.id != "":
		return nil
	case l.options.IDColumn == "" && l.isMatrix(names):
		l.options.Note("the file has only the numbers of vectors, so its rows are numbered")
		l.options.Number = true
		return nil
	}
	return missingColumn(id, names, "name the IDs with --id-column, or number the rows with --number")
}

func (l *layout) chooseVector(names []string) error {
	o := l.options
	wanted := cmp.Or(o.VectorColumn, "vector")
	_, fixed := l.table.header()
	// The first row of an export or of points may lack the vector that later ones have.
	if l.points || fixed == nil && slices.Contains(names, extrasColumn) {
		l.vector = wanted
		if !slices.Contains(names, wanted) {
			o.Note("the first row has no column %s; if the export has named it otherwise, set --vector-column", wanted)
		}
		return nil
	}
	l.vector = find(names, wanted)
	if l.vector != "" || l.text != "" && o.VectorColumn == "" {
		return nil
	}
	if err := l.findVector(names); err != nil {
		return err
	}
	switch {
	case l.vector != "" || l.dimensions != nil:
		return nil
	case o.OptionalVector && o.VectorColumn == "":
		l.vector = wanted
		return nil
	}
	return missingColumn(wanted, names, "name the vectors with --vector-column, or a text with --embed")
}

// findVector looks for the vector of a table that has no column of the wanted name.
func (l *layout) findVector(names []string) error {
	if prefix, isPattern := strings.CutSuffix(l.options.VectorColumn, "*"); isPattern {
		l.takeDimensions(slices.DeleteFunc(dimensionColumns(names)[prefix], l.isFlagged))
		return nil
	}
	if l.options.VectorColumn != "" {
		return nil
	}
	if known := l.options.guess; known.checked {
		l.vector, l.dimensions = known.vector, known.dimensions
		return nil
	}
	err := l.guessVector(names)
	*l.options.guess = guess{err == nil, l.vector, l.dimensions}
	return err
}

// find returns a name as the file spells it, or "".
func find(names []string, name string) string {
	if slices.Contains(names, name) {
		return name
	}
	if at := slices.IndexFunc(names, func(other string) bool { return strings.EqualFold(other, name) }); at >= 0 {
		return names[at]
	}
	return ""
}

// firstRecords returns all columns of the first rows, each until the next one. Only the first row can have an error.
func (l *layout) firstRecords(most int) iter.Seq2[[]field, error] {
	return func(yield func([]field, error) bool) {
		r, err := l.table.records(0, &layout{})
		if err != nil {
			yield(nil, err)
			return
		}
		defer r.close()
		for row := range most {
			record, err := r.next()
			for l.options.Tolerant && isBadRow(err) {
				record, err = r.next()
			}
			if row == 0 && err != nil && !errors.Is(err, errEnd) {
				yield(nil, &RowError{Err: err})
			}
			if err != nil || !yield(record, nil) {
				return
			}
		}
	}
}

// firstNames returns the columns of the first row in order, or nil without one.
func (l *layout) firstNames() (names []string, err error) {
	for first, err := range l.firstRecords(1) {
		if err != nil {
			return nil, err
		}
		names = []string{}
		for _, f := range first {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// isFlagged reports whether a column is the ID, or is named as payload.
func (l *layout) isFlagged(name string) bool {
	return l.id != "" && name == l.id || slices.Contains(l.options.Payload, name)
}

func (l *layout) isPayload(name string) bool {
	return l.options.Payload == nil || slices.Contains(l.options.Payload, name)
}

func (l *layout) uses(name string) bool {
	return slices.Contains([]string{l.id, l.vector, l.text, extrasColumn}, name) || l.isPayload(name) || l.isDimension(name)
}

// becomesField reports whether a column is loaded as a payload field.
func (l *layout) becomesField(name string) bool {
	special := name == l.id || name == l.vector || l.isDimension(name)
	return !special && l.isPayload(name)
}

func (l *layout) shape() (int64, int) {
	rows, _ := l.table.header()
	return rows, -1
}

func (l *layout) from(row int64) (cursor, error) {
	r, err := l.table.records(row, l)
	return &rowCursor{records: r, layout: l, at: row}, err
}
