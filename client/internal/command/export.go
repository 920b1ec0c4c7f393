package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// export holds the flags of the subcommand.
type export struct {
	settings                   string
	format, vectorName, filter string
	slice                      string
	file                       vectorfile.Options
	noPayload, noIDs, restart  bool
	pageSize                   int
	rounding                   rounding
}

func exportCommand(p Process) *cobra.Command {
	e := &export{}
	cmd := command(p, "export COLLECTION FILE", "Write a collection to a file (fbin, npy, jsonl, parquet)", commandline.Arguments(2, 2), e.define, e.run)
	cmd.Long = "Write the documents of a collection to FILE, or to standard output with -, and its settings beside it. With jsonl and parquet,\n" +
		"vector load makes the same collection of them. An existing FILE is replaced only by a complete one.\n\n" +
		"An export that stops saves its progress in a file beside FILE. Run the same command again to continue. An export to parquet starts over.\n\n" +
		"Several processes can export a collection together: each writes one of N parts to a file of its own, with --slice 1/N to --slice N/N.\n" +
		"Documents that are written meanwhile may or may not be included."
	return cmd
}

func (e *export) define(f *commandline.Set) {
	f.StringVar(&e.settings, "settings", "", "file for the settings of the collection, or none; by default FILE"+vectorfile.SettingsSuffix)
	f.StringVar(&e.format, "format", "", "fbin, npy, jsonl or parquet; by default from the file name")
	f.StringVar(&e.vectorName, "vector-name", "", "write only this dense vector, and the points that have it; by default all, or the only one for fbin and npy")
	f.StringVar(&e.filter, "filter", "", "what documents must match; see vector query --help")
	f.StringVar(&e.slice, "slice", "", "write only part I of N, as I/N; needs Qdrant 1.19 or later")
	f.StringVar(&e.file.IDColumn, "id-column", "id", "jsonl, parquet: column of the IDs")
	f.StringVar(&e.file.VectorColumn, "vector-column", "vector", "jsonl, parquet: column of the vectors")
	f.StringSliceVar(&e.file.Payload, "payload", nil, "payload fields to write, separated by commas; by default all")
	f.BoolVar(&e.noPayload, "no-payload", false, "write no payload; required for fbin and npy, which have none")
	f.BoolVar(&e.noIDs, "no-ids", false, "fbin, npy: write documents whose IDs are not the numbers of their rows, and lose the IDs")
	f.IntVar(&e.pageSize, "page-size", 1000, "most documents in a request; large ones come in smaller pages")
	e.rounding.define(f)
	f.BoolVar(&e.restart, "restart", false, "start over instead of continuing an earlier export")
}

func (e *export) run(ctx context.Context, s *settings, args []string) (err error) {
	collection, path := args[0], args[1]
	format, slice, err := e.check(path)
	if err != nil {
		return err
	}
	db, err := s.connectToSource(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	source, err := openOrigin(ctx, s, db, collection, e.filter)
	if err != nil {
		return err
	}
	source.noteLostPrecision(collection)
	source.filter = source.filter.And(slice)
	source.pageSize, source.rounding = e.pageSize, e.rounding
	rows, err := e.selectRows(source, format)
	if err == nil {
		err = e.deliver(ctx, s, rows, path)
	}
	if err != nil {
		return fmt.Errorf("exporting collection %s: %w", collection, err)
	}
	return nil
}

// check reads the flags, and returns the filter of --slice.
func (e *export) check(path string) (format vectorfile.Format, filter vector.Filter, err error) {
	format, _ = vectorfile.ParseFormat(cmp.Or(e.format, "jsonl"))
	if e.format == "" && path != "-" {
		if format, err = vectorfile.FormatOf(path); err != nil {
			return format, filter, commandline.Usage("%w", err)
		}
	}
	if vectorfile.Compressed(path) {
		return format, filter, commandline.Usage("a compressed file cannot be written; compress it afterwards")
	}
	if err := e.checkFlagsFor(format); err != nil {
		return format, filter, err
	}
	e.file.Number = e.noIDs
	if _, err := filterOfFlag(e.filter); err != nil {
		return format, filter, err
	}
	filter, err = filterOfSlice(e.slice)
	return format, filter, err
}

// checkFlagsFor refuses flags that contradict the format or each other.
func (e *export) checkFlagsFor(format vectorfile.Format) error {
	plain := format == vectorfile.FBin || format == vectorfile.NPY
	switch {
	case !plain && format != vectorfile.JSONLines && format != vectorfile.Parquet:
		return commandline.Usage("%s cannot be written: choose jsonl, parquet, npy or fbin", format)
	case e.file.IDColumn == e.file.VectorColumn:
		return commandline.Usage("--id-column and --vector-column must differ")
	case plain && !e.noPayload:
		return commandline.Usage("%s has no payload: add --no-payload, or choose jsonl or parquet", format)
	case e.noPayload && len(e.file.Payload) > 0:
		return commandline.Usage("--payload and --no-payload cannot be used together")
	case e.noIDs && !plain:
		return commandline.Usage("--no-ids is for fbin and npy only")
	case e.pageSize < 1:
		return commandline.Usage("--page-size must be positive")
	}
	return nil
}

func filterOfSlice(text string) (filter vector.Filter, err error) {
	if text == "" {
		return filter, nil
	}
	var index, number int
	if _, err := fmt.Sscanf(text, "%d/%d", &index, &number); err != nil || index < 1 || index > number {
		return filter, commandline.Usage("--slice: %q is not a part such as 1/4", text)
	}
	return filter.And(vector.Slice(index-1, number)), nil
}
