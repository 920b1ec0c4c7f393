package vectorfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"sync/atomic"
)

// Set reads several files as one, and keeps one of them open at a time. Numbered rows count on through all files.
type Set struct {
	// Example has the kinds and sizes of the vectors of the first row; nil if there is no row.
	Example *Row
	// Format is that of the first file, and Len the number of rows, or -1 if only reading tells.
	Format Format
	Len    int64
	// Numbered: the ids are the numbers of the rows. Piped: a file was a stream, which cannot be read by another
	// process again.
	Numbered, Piped bool

	// Place is where the row is that Rows has yielded last.
	Place Place
	// TextFields are the payload fields that come from CSV or from the names of folders, which have no types.
	TextFields []string

	options Options
	parts   []*part
	share   atomic.Uint64 // bits of a float64
}

// Place is where a row is.
type Place struct {
	File string
	// Row starts at 0. Line starts at 1, and is 0 in a format without lines.
	Row  int64
	Line int
}

func (p Place) String() string {
	if p.Line > 0 {
		return fmt.Sprintf("%s, line %d", p.File, p.Line)
	}
	return fmt.Sprintf("%s, row %d", p.File, p.Row)
}

type part struct {
	path       string
	spool      *spool
	rows       int64
	partitions map[string]string
	guess      guess
}

// OpenSet checks the beginning of each file, so that a wrong one fails before anything is loaded. paths are the result
// of Expand for the arguments, and in is the file "-".
func OpenSet(arguments, paths []string, in io.Reader, o Options) (*Set, error) {
	s := &Set{options: o.withDefaults()}
	unseen := slices.Clone(o.Payload)
	roots := partitionRoots(arguments)
	for _, path := range paths {
		p := &part{path: path, partitions: partitions(path, roots)}
		s.parts = append(s.parts, p)
		err := s.spoolStream(p, in)
		if err == nil {
			unseen, err = s.add(p, unseen)
		}
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	if len(unseen) > 0 && s.Example != nil {
		return nil, errors.Join(fmt.Errorf("--payload: there is no column %s in %s", strings.Join(unseen, ", "), strings.Join(arguments, ", ")), s.Close())
	}
	return s, nil
}

func (s *Set) spoolStream(p *part, in io.Reader) (err error) {
	if p.path == "-" {
		p.path = "standard input"
	} else {
		if info, err := os.Stat(p.path); err != nil || info.Mode().IsRegular() {
			return err
		}
		pipe, err := os.Open(p.path)
		if err != nil {
			return err
		}
		defer func() { _ = pipe.Close() }()
		in = pipe
	}
	s.Piped = true
	if p.spool, err = newSpool(in); err != nil {
		return fmt.Errorf("reading %s: %w", p.path, err)
	}
	return nil
}

// open opens a part that follows so many rows.
func (s *Set) open(p *part, before int64) (*File, error) {
	o := s.options
	o.guess = &p.guess
	o.FirstID += uint64(before)
	if o.FirstID < s.options.FirstID {
		return nil, fmt.Errorf("the ids of %s are more than 64 bits hold; lower --first-id", p.path)
	}
	if p.spool != nil {
		return New(p.spool.file, p.spool.size, p.path, o.Format, o)
	}
	return Open(p.path, o)
}

// add takes a part into account, and returns those of some columns that it lacks.
func (s *Set) add(p *part, columns []string) (_ []string, err error) {
	f, err := s.open(p, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	s.Format = cmp.Or(s.Format, f.format)
	if f.first == nil {
		return columns, nil
	}
	if s.Example != nil && s.Numbered != f.options.Number {
		return nil, fmt.Errorf("either %s or the files before it have no IDs; load them separately, or number all rows with --number", p.path)
	}
	s.Example = cmp.Or(s.Example, f.first)
	s.Numbered = f.options.Number
	s.options.Dimension = cmp.Or(s.options.Dimension, f.dimension)
	p.rows = f.rows
	if min(s.Len, p.rows) < 0 {
		s.Len = -1
	} else {
		s.Len += p.rows
	}
	s.addTextFields(f, p)
	return f.lacks(slices.DeleteFunc(columns, func(name string) bool { return p.partitions[name] != "" }))
}

func (s *Set) addTextFields(f *File, p *part) {
	var names []string
	if l, is := f.source.(*layout); is && f.format == CSV {
		_, names = l.table.header()
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !l.becomesField(name) })
	}
	for _, name := range slices.Sorted(maps.Keys(p.partitions)) {
		s.options.text.addFolder(name, p.partitions[name])
		if s.options.Payload == nil || slices.Contains(s.options.Payload, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if !slices.Contains(s.TextFields, name) {
			s.TextFields = append(s.TextFields, name)
		}
	}
}

// Declare gives one of the TextFields a type, unless it has one from an origin that ranks higher.
func (s *Set) Declare(name string, t Type, origin Origin) {
	if column := s.options.text.column(name); origin > column.origin {
		column.declared = t
		column.origin = origin
	}
}

// Undeclared returns the TextFields that have values, and whose types are guessed.
func (s *Set) Undeclared() []string {
	return slices.DeleteFunc(slices.Clone(s.TextFields), func(name string) bool {
		column := s.options.text.column(name)
		return column.origin != Guessed || column.kinds == 0
	})
}

// Guess describes the guessed type of one of the TextFields.
func (s *Set) Guess(name string) string {
	t, reason := s.options.text.column(name).guess()
	if reason == "" {
		return fmt.Sprintf("%s:%s", name, t)
	}
	return fmt.Sprintf("%s:%s (%s)", name, t, reason)
}

// lacks returns those of some columns that no row has.
func (f *File) lacks(columns []string) ([]string, error) {
	l, isTable := f.source.(*layout)
	if !isTable {
		return columns, nil
	}
	_, names := l.table.header()
	columns = slices.DeleteFunc(columns, func(name string) bool { return slices.Contains(names, name) || name == l.id || name == l.vector })
	if len(columns) == 0 || names != nil && !slices.Contains(names, extrasColumn) {
		return columns, nil
	}
	for row, err := range f.Rows() {
		if f.options.Tolerant && isBadRow(err) {
			continue
		}
		columns = slices.DeleteFunc(columns, func(name string) bool { _, has := row.Payload[name]; return has })
		if err != nil || len(columns) == 0 {
			return nil, err
		}
	}
	return columns, nil
}

// Share returns about the part that Rows has read, between 0 and 1. It is safe to call from other goroutines.
func (s *Set) Share() float64 { return math.Float64frombits(s.share.Load()) }

// Rows iterates over the rows after the first skip. An error ends them, unless it is a RowError that is Skippable.
func (s *Set) Rows(skip int64) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		var at int64
		for i, p := range s.parts {
			if p.rows == 0 || p.rows > 0 && at+p.rows <= skip {
				at += p.rows
			} else if !s.read(i, &at, skip, yield) {
				return
			}
		}
		if at < skip {
			yield(Row{}, fmt.Errorf("skipping %d rows: the file has %d rows", skip, at))
		}
	}
}

func (s *Set) read(i int, at *int64, skip int64, yield func(Row, error) bool) bool {
	p := s.parts[i]
	before := *at
	f, err := s.open(p, before)
	if err != nil {
		yield(Row{}, err)
		return false
	}
	defer func() { _ = f.Close() }() // it was only read
	if skip > before && (p.rows > 0 || i == len(s.parts)-1) {
		f.start = skip - before
		*at = skip
	}
	for row, err := range f.Rows() {
		s.share.Store(math.Float64bits((float64(i) + f.Share()) / float64(len(s.parts))))
		s.Place = Place{p.path, *at - before, f.line}
		*at++
		if err != nil && !isBadRow(err) {
			yield(row, err)
			return false
		}
		if failure := s.addPartitions(&row, p); failure != nil {
			yield(row, failure)
			return false
		}
		if *at > skip && !yield(row, err) {
			return false
		}
	}
	return true
}

// addPartitions gives a row the fields in the names of its folders.
func (s *Set) addPartitions(row *Row, p *part) (err error) {
	for name, text := range p.partitions {
		wanted := s.options.Payload == nil || slices.Contains(s.options.Payload, name)
		if _, has := row.Payload[name]; has || !wanted {
			continue
		}
		changed := func(change string) { s.options.Note("folder %s: %s", name, change) }
		if row.payload()[name], err = payloadOf(cell{text, s.options.text.column(name)}, changed); err != nil {
			return fmt.Errorf("reading %s: the folder %s=%s: %w", p.path, name, text, err)
		}
	}
	return nil
}

// Close removes the copies of streams.
func (s *Set) Close() (err error) {
	for _, p := range s.parts {
		if p.spool != nil {
			err = errors.Join(err, p.spool.Close())
		}
	}
	return err
}
