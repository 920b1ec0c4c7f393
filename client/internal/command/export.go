package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorconfig"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// export holds the flags of the subcommand.
type export struct {
	flags                      *commandline.Set
	format, vectorName, filter string
	slice                      string
	file                       vectorfile.Options
	noPayload, noIDs, restart  bool
	pageSize                   int
}

func exportCommand(p Process) *cobra.Command {
	e := &export{}
	cmd := command(p, "export COLLECTION FILE", "Write a collection to a file (fbin, npy, jsonl, parquet)", commandline.Arguments(2, 2), e.define, e.run)
	cmd.Long = "Write the documents of a collection to a file that vector load reads.\n\n" +
		"An export that stops saves its progress in a file beside FILE. Run the same command again to continue. An export to parquet starts over.\n\n" +
		"Several processes can export a collection together: each writes one of N parts to a file of its own, with --slice 1/N to --slice N/N.\n" +
		"Documents that are written meanwhile may or may not be included."
	return cmd
}

func (e *export) define(f *commandline.Set) {
	e.flags = f
	f.StringVar(&e.format, "format", "", "fbin, npy, jsonl or parquet; by default from the file name")
	f.StringVar(&e.vectorName, "vector-name", "", "name of the vector in the collection; by default the unnamed or the only vector")
	f.StringVar(&e.filter, "filter", "", "what documents must match; see vector query --help")
	f.StringVar(&e.slice, "slice", "", "write only part I of N, as I/N; needs Qdrant 1.19 or later")
	f.StringVar(&e.file.IDColumn, "id-column", "id", "jsonl, parquet: column of the IDs")
	f.StringVar(&e.file.VectorColumn, "vector-column", "vector", "jsonl, parquet: column of the vectors")
	f.StringSliceVar(&e.file.Payload, "payload", nil, "payload fields to write, separated by commas; by default all")
	f.BoolVar(&e.noPayload, "no-payload", false, "write no payload; required for fbin and npy, which have none")
	f.BoolVar(&e.noIDs, "no-ids", false, "fbin, npy: write documents whose IDs are not the numbers of their rows, and lose the IDs")
	f.IntVar(&e.pageSize, "page-size", 1000, "number of documents in a request")
	f.BoolVar(&e.restart, "restart", false, "start over instead of continuing an earlier export")
}

func (e *export) run(ctx context.Context, s *settings, args []string) (err error) {
	collection, path := args[0], args[1]
	format, filter, err := e.check(path)
	if err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	c, err := vector.Open[document](ctx, db, collection, vector.ReadOnly())
	if err != nil {
		return err
	}
	info, err := c.Info(ctx)
	if err != nil {
		return err
	}
	name, dimension, err := e.vector(info)
	if err != nil {
		return fmt.Errorf("exporting collection %s: %w", collection, err)
	}
	filter = filter.And(vector.HasVector(name))

	progress := exported{Version: exportVersion, Subject: exportSubject{
		Target: s.connection.Target, Collection: collection, Vector: name, Filter: e.filter, Slice: e.slice, Format: format,
		IDColumn: e.file.IDColumn, VectorColumn: e.file.VectorColumn, Payload: e.file.Payload, NoPayload: e.noPayload, NoIDs: e.noIDs,
	}}
	record := path + ".progress"
	if format != vectorfile.Parquet && !e.restart {
		if progress, err = progress.resume(record, path); err != nil {
			return err
		}
	}
	total, err := expected(ctx, c, info, filter)
	if err != nil {
		return err
	}
	var columns *vectorfile.Columns
	if format == vectorfile.Parquet {
		s.note("looking for the payload fields of collection %s", collection)
		columns = &vectorfile.Columns{}
		for document, err := range c.Scroll(ctx, filter, append(e.payload(), vector.WithoutVectors(), vector.PageSize(e.pageSize))...) {
			if err != nil {
				return err
			}
			columns.Add(document.Payload)
		}
	}
	// The file is replaced, so an earlier checkpoint would count rows that it no longer has.
	if progress.At.Rows == 0 {
		if err := os.Remove(record); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	out, err := vectorfile.Create(path, format, dimension, columns, e.file, progress.At)
	if err != nil {
		return err
	}
	if progress.At.Rows > 0 {
		s.note("continuing at row %s", count(progress.At.Rows))
	}
	show := newReporter(s.process.Err, s.process.Terminal, filepath.Base(path), int(progress.At.Rows), func() int64 { return int64(total) }) //nolint:gosec // a number of documents
	rows, err := e.write(ctx, c, filter, name, out, record, progress, show)
	show.close(err == nil)
	if err = errors.Join(err, out.Close()); err != nil {
		next := "the same command continues there"
		if format == vectorfile.Parquet {
			next = "the same command starts over"
		}
		return fmt.Errorf("exporting collection %s: %w; %s rows are written: %s", collection, err, count(rows), next)
	}
	if err := os.Remove(record); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if left := info.Points - min(info.Points, uint64(rows)); left > 0 && e.filter == "" && e.slice == "" { //nolint:gosec // it is not negative
		s.note("about %s documents of collection %s have no vector %q and are not in the file", count(int64(left)), collection, name) //nolint:gosec // as above
	}
	_, err = fmt.Fprintf(s.process.Out, "wrote %s rows to %s\n", count(rows), path)
	return err
}

// check reads the flags.
func (e *export) check(path string) (format vectorfile.Format, filter vector.Filter, err error) {
	if format = vectorfile.Format(e.format); e.format == "" {
		if format, err = vectorfile.FormatOf(path); err != nil {
			return format, filter, commandline.Usage("%w", err)
		}
	}
	if filepath.Ext(path) == ".gz" {
		return format, filter, commandline.Usage("a compressed file cannot be written; compress it afterwards")
	}
	plain := format == vectorfile.FBin || format == vectorfile.NPY
	switch {
	case plain && !e.noPayload:
		return format, filter, commandline.Usage("%s has no payload: add --no-payload, or choose jsonl or parquet", format)
	case e.noPayload && len(e.file.Payload) > 0:
		return format, filter, commandline.Usage("--payload and --no-payload cannot be used together")
	case e.noIDs && !plain:
		return format, filter, commandline.Usage("--no-ids is for fbin and npy only")
	case e.pageSize < 1:
		return format, filter, commandline.Usage("--page-size must be positive")
	}
	e.file.Number = e.noIDs
	if e.filter != "" {
		if filter, err = parseFilter(e.filter); err != nil {
			return format, filter, commandline.Usage("--filter: %w", err)
		}
	}
	if e.slice != "" {
		var index, number int
		if _, err := fmt.Sscanf(e.slice, "%d/%d", &index, &number); err != nil || index < 1 || index > number {
			return format, filter, commandline.Usage("--slice: %q is not a part such as 1/4", e.slice)
		}
		filter = filter.And(vector.Slice(index-1, number))
	}
	return format, filter, nil
}

// vector returns the name of the vector to write, and its dimension.
func (e *export) vector(info vector.Info) (name string, dimension int, err error) {
	vectors := vectorconfig.Dense(info.Raw)
	name = e.vectorName
	if _, unnamed := vectors[""]; name == "" && !unnamed && len(vectors) == 1 {
		for only := range vectors {
			name = only
		}
	}
	params, there := vectors[name]
	switch {
	case !there:
		return name, 0, fmt.Errorf("it has no vector %q, only %s: name one with --vector-name", name, quoted(vectors))
	case params.GetMultivectorConfig() != nil:
		return name, 0, fmt.Errorf("its vector %q is a multi-vector, and a file has one vector for each row", name)
	}
	return name, int(params.GetSize()), nil //nolint:gosec // at most 65,536
}

func (e *export) payload() []vector.Option {
	switch {
	case e.noPayload:
		return []vector.Option{vector.WithoutPayload()}
	case len(e.file.Payload) > 0:
		return []vector.Option{vector.WithPayload(e.file.Payload...)}
	default:
		return nil
	}
}

// write writes all pages, and saves the progress from time to time. It returns the number of rows in the file.
func (e *export) write(ctx context.Context, c *vector.Collection[document], filter vector.Filter, name string, out *vectorfile.Writer, record string, progress exported, show *reporter) (int64, error) {
	options := append(e.payload(), vector.WithVectors(), vector.PageSize(e.pageSize))
	if name != "" {
		options = append(options, vector.WithVectors(name))
	}
	saved := time.Now()
	for {
		var from []vector.Option
		if progress.Next != "" {
			next, err := vector.ParseID(progress.Next)
			if err != nil {
				return progress.At.Rows, fmt.Errorf("continuing at %s: %w", progress.Next, err)
			}
			from = append(from, vector.From(next))
		}
		page, err := c.Page(ctx, filter, append(options[:len(options):len(options)], from...)...)
		if err != nil {
			return progress.At.Rows, errors.Join(err, progress.save(record, out))
		}
		for _, document := range page.Documents {
			v, _ := document.Vectors[name].([]float32)
			if err := out.Write(vectorfile.Row{ID: document.ID, Vector: v, Payload: document.Payload}); err != nil {
				return progress.At.Rows, err
			}
			progress.At.Rows++
		}
		show.update(vector.LoadStats{Phase: vector.LoadUploading, Acknowledged: int(progress.At.Rows)})
		if page.Next == nil {
			return progress.At.Rows, nil
		}
		if progress.Next = page.Next.String(); time.Since(saved) >= recordEvery {
			if err := progress.save(record, out); err != nil {
				return progress.At.Rows, err
			}
			saved = time.Now()
		}
	}
}
