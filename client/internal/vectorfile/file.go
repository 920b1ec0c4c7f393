// Package vectorfile reads and writes files of vectors. A reader holds a few rows at a time.
// It does not trust the sizes that a header declares: it allocates only what the file can contain. Every error names
// its row.
package vectorfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// MaxDimension is the maximum number of dimensions of a vector in the server
// (validate_nonzerou64_range_min_1_max_65536 in its source).
const MaxDimension = 65536

// allColumns is the VectorColumn that takes all columns without names as dimensions.
const allColumns = "*"

// Options configures how a file is read. The zero value suits most files.
type Options struct {
	// Format overrides the format that the file name determines.
	Format Format
	// IDColumn and VectorColumn are the names of columns. Empty means "id", and "vector" or the only column of vectors.
	IDColumn, VectorColumn string
	// TextColumn, unless it is empty, is read into Row.Text instead of a vector.
	TextColumn string
	// Payload lists the columns to read as payload. nil means all other columns.
	Payload []string
	// Number uses the number of the row in the file, starting at 0, plus FirstID as its id. Formats without columns
	// are always numbered.
	Number  bool
	FirstID uint64
	// NameIDs derives an id (a UUID) from text that is neither a number nor a UUID, and keeps the text in the
	// payload.
	NameIDs bool
	// Dimension is the required dimension of each vector. 0 means that of the header or of the first row.
	Dimension int
	// MaxRow bounds the estimated memory of a decoded row. 0 means DefaultMaxRow.
	MaxRow int
	// MaxLine is the maximum length of a row of text in bytes. 0 means as much as MaxRow allows.
	MaxLine int
	// OptionalVector accepts rows without a vector, and files without such a column.
	OptionalVector bool
	// Tolerant opens a file although some rows are bad. Rows reports them either way.
	Tolerant bool
	// Types has the types of columns of CSV and of partitions. The others are guessed. JSON holds in every format.
	Types map[string]Type
	// Dialect is how CSV is written. The zero value detects it.
	Dialect Dialect
	// OnlyVectors says that no dimension is a column of IDs or classes, as in an export, which spares the check.
	OnlyVectors bool
	// Note, unless it is nil, receives what was guessed or changed, perhaps repeatedly.
	Note func(format string, args ...any)

	text     *textColumns // shared by the files of a Set
	guess    *guess       // shared by the openings of a file
	fileSize int64        // before decompression
}

// Row is a vector with its id and payload.
type Row struct {
	ID vector.ID
	// Vector is the dense vector of the vector column. It may be nil if Vectors is not, or if there is a Text.
	Vector []float32
	// Vectors has a []float32, a [][]float32 or a vector.Sparse by its name in the collection.
	Vectors map[string]any
	// ShardKey is nil, a string or a uint64.
	ShardKey any
	Text     string
	// Payload contains strings, bools, int64, float64, nil, []any and map[string]any.
	Payload map[string]any

	identified bool // ID has been read
	// A bad row keeps the fields that could not be read, or all its text if that is not JSON.
	unread     map[string]any
	brokenJSON string
}

// RowError is the error of a row.
type RowError struct {
	// Row is the number of the row, starting at 0 as in Skip.
	Row int64
	// ID is the id of the row, or "" if it was not read.
	ID  string
	Err error
	// Skippable says that the rows after this one can be read.
	Skippable bool
}

func (e *RowError) Error() string {
	if e.ID == "" {
		return fmt.Sprintf("row %d: %v", e.Row, e.Err)
	}
	return fmt.Sprintf("row %d (id %s): %v", e.Row, e.ID, e.Err)
}

func (e *RowError) Unwrap() error { return e.Err }

// source is an open file of one format.
type source interface {
	// shape returns the number of rows and of dimensions. Each is -1 if it is not known without reading the rows.
	shape() (rows int64, dimension int)
	// from returns a cursor that starts at a row. If the file has fewer rows, the error comes from here or from the
	// first row.
	from(row int64) (cursor, error)
}

// errEnd is the end of the rows. An io.EOF is a file that ends before they do.
var errEnd = errors.New("there are no more rows")

type cursor interface {
	// next is errEnd at the end. The row's vector belongs to the caller. A row that cannot be read may still carry
	// its id.
	next() (Row, error)
	// line returns the line of the last row, or 0.
	line() int
	// share returns the part of the file that has been read, between 0 and 1.
	share() float64
	close()
}

// File is an open file. It is not safe for concurrent use, except for Share.
type File struct {
	name    string
	format  Format
	options Options
	source  source
	closers []io.Closer
	// unsupported is the cause to report if the file cannot be opened, or nil.
	unsupported error
	first       *Row
	rows        int64
	dimension   int
	start       int64
	line        int           // of the row that Rows has yielded last
	share       atomic.Uint64 // bits of a float64
}

// Open opens a file and reads as much as is needed for its dimension: the header, or the first row.
func Open(path string, o Options) (*File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	if !info.Mode().IsRegular() {
		return nil, errors.Join(fmt.Errorf("opening %s: it is not a regular file", path), file.Close())
	}
	f, err := New(file, info.Size(), path, o.Format, o)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	f.closers = append(f.closers, file)
	return f, nil
}

// New reads an open file of size bytes. Without a format, its name or else its content determines one.
func New(r io.ReaderAt, size int64, name string, format Format, o Options) (*File, error) {
	f := &File{name: name, format: format, options: o.withDefaults()}
	f.options.fileSize = size
	err := f.open(content{r, size, name})
	if err == nil {
		err = f.readShape()
	}
	if err != nil && f.unsupported != nil {
		err = f.unsupported
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening %s: %w", name, err), f.Close())
	}
	return f, nil
}

func (f *File) open(c content) (err error) {
	if f.format == "" {
		f.format, _ = FormatOf(c.name) // or else by the content
	}
	if !f.format.isText() && c.compression(f.format) != "" {
		if c, err = f.decompress(c); err != nil {
			return err
		}
	}
	if f.format == "" {
		if f.format, err = detect(c.r, c.size); err != nil {
			return err
		}
	}
	var t table
	switch f.format {
	case JSONLines, Points:
		t, err = f.openJSON(c)
	case CSV:
		t, err = openCSV(c, f.name, f.options)
	case Parquet:
		t, err = openParquet(c.r, c.size, f.options)
	case Arrow:
		t, err = openArrow(c, f.options)
	case NPZ:
		t, err = openNPZ(c, &f.options)
	default:
		return f.openMatrix(c)
	}
	if err == nil {
		f.source, err = newLayout(t, f.format, &f.options)
	}
	return err
}

func (f *File) decompress(c content) (content, error) {
	unpacked, err := c.stream()
	if err != nil {
		return c, err
	}
	// A file that is not what its name says must not fill the disk first.
	head, _ := unpacked.Peek(8) // copying reports an error
	if err := checkSignature(f.format, head); err != nil {
		return c, err
	}
	copied, err := newSpool(unpacked)
	if err != nil {
		return c, err
	}
	f.closers = append(f.closers, copied)
	return content{r: copied.file, size: copied.size}, nil
}

func (f *File) openMatrix(c content) (err error) {
	f.options.Number = true
	switch o := f.options; {
	case o.IDColumn+strings.TrimPrefix(o.VectorColumn, allColumns)+o.TextColumn != "" || len(o.Payload) > 0:
		err = fmt.Errorf("%s has no columns; remove --id-column, --vector-column, --payload and --embed", f.format)
	case f.format == NPY:
		f.source, err = openNPY(c.r, c.size, o)
		if err == nil && o.VectorColumn == "" && !o.guess.checked {
			err = checkArray(f.source, o, "'"+allColumns+"'")
			o.guess.checked = true
		}
	case matrixNumbers[f.format] != "":
		f.source, err = openBinary(c.r, c.size, f.format, o)
	default:
		err = fmt.Errorf("there is no format %q", f.format)
	}
	return err
}

func (f *File) readShape() (err error) {
	f.rows, f.dimension = f.source.shape()
	switch {
	case f.rows == 0:
		f.dimension = 0 // whatever the header says: there is no vector that has it
	case f.dimension < 0:
		f.dimension, err = f.firstDimension()
	default:
		err = f.checkDimension()
		if err == nil {
			f.first = &Row{Vector: make([]float32, f.dimension)}
		}
	}
	return err
}

func (o Options) withDefaults() Options {
	o.MaxRow = cmp.Or(o.MaxRow, DefaultMaxRow)
	o.MaxLine = cmp.Or(o.MaxLine, o.MaxRow/textCost)
	if o.Note == nil {
		o.Note = func(string, ...any) {}
	}
	o.guess = cmp.Or(o.guess, &guess{})
	if o.text == nil {
		o.text = newTextColumns(o.Types)
	}
	return o
}

// namesColumn reports whether a flag makes a column the ID, the text or payload.
func (o Options) namesColumn(name string) bool {
	return name == o.IDColumn || name == o.TextColumn || slices.Contains(o.Payload, name)
}

// checkDimension checks the dimension in the header.
func (f *File) checkDimension() error {
	if f.dimension < 1 || f.dimension > MaxDimension {
		return fmt.Errorf("%d dimensions: a vector has 1 to %d", f.dimension, MaxDimension)
	}
	if want := f.options.Dimension; want != 0 && f.dimension != want {
		return fmt.Errorf("%d dimensions instead of %d", f.dimension, want)
	}
	return nil
}

// firstDimension returns the dimension of the first row, for formats without a header. If all rows are bad, the error
// is that of the first.
func (f *File) firstDimension() (int, error) {
	cursor, err := f.source.from(0)
	if err != nil {
		return 0, err
	}
	defer cursor.close()
	var failure error
	for at := int64(0); ; at++ {
		row, err := nextChecked(cursor, f.options.Dimension)
		switch {
		case err == nil:
			f.first = &row
			return len(row.Vector), nil
		case errors.Is(err, errEnd):
			return 0, failure
		case !f.options.Tolerant || !isBadRow(err):
			return 0, &RowError{Row: at, Err: err}
		case failure == nil:
			failure = &RowError{Row: at, Err: err}
		}
	}
}

func nextChecked(c cursor, dimension int) (Row, error) {
	row, err := c.next()
	if err != nil {
		return row, err
	}
	if err := checkRow(row, dimension); err != nil {
		return row, badRow{error: err}
	}
	return row, nil
}

// Format returns the format of the file.
func (f *File) Format() Format { return f.format }

// Dimension returns the dimension of the vectors, or 0 if the first row has no Vector.
func (f *File) Dimension() int { return f.dimension }

// Len returns the number of rows, or -1 if it is known only at the end of the file (JSON lines).
func (f *File) Len() int64 { return f.rows }

// Share returns the part of the file that Rows has read, between 0 and 1. It is safe to call from other goroutines.
func (f *File) Share() float64 { return math.Float64frombits(f.share.Load()) }

// Skip sets the row at which Rows starts, counted from 0. It is free for fbin and npy. For parquet, Rows skips the
// row groups before it and reads the previous rows of its own group. For JSON lines, Rows reads all lines before it
// without parsing them.
func (f *File) Skip(row int64) error {
	if row < 0 || f.rows >= 0 && row > f.rows {
		return fmt.Errorf("skipping %d rows of %s: it has %d", row, f.name, f.rows)
	}
	f.start = row
	return nil
}

// Rows iterates over the rows, starting where Skip says. An error is a *RowError with the number of the row, and ends
// the rows unless it is Skippable. It does not check for duplicate ids. Another call starts there again. Only one
// iteration can run at a time.
func (f *File) Rows() iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		cursor, err := f.source.from(f.start)
		if err != nil {
			yield(Row{}, f.rowError(f.start, Row{}, err))
			return
		}
		defer cursor.close()
		for at := f.start; ; at++ {
			row, err := nextChecked(cursor, f.dimension)
			f.share.Store(math.Float64bits(cursor.share()))
			f.line = cursor.line()
			if errors.Is(err, errEnd) {
				return
			}
			goesOn := err == nil || isBadRow(err)
			if !yield(row, f.rowError(at, row, err)) || !goesOn {
				return
			}
		}
	}
}

// rowError returns nil without an error.
func (f *File) rowError(at int64, row Row, err error) error {
	if err == nil {
		return nil
	}
	failure := &RowError{Row: at, Err: err, Skippable: isBadRow(err)}
	if row.identified {
		failure.ID = row.ID.String()
	}
	return fmt.Errorf("reading %s: %w", f.name, failure)
}

// Close closes the file.
func (f *File) Close() (err error) {
	for _, closer := range f.closers {
		err = errors.Join(err, closer.Close())
	}
	return err
}
