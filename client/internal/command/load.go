package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// load holds the flags of the subcommand.
type load struct {
	target             target
	file               vectorfile.Options
	format             string
	noPayload          bool
	to                 destination
	embedding          embedding
	settings, shardKey string
	types              []string
	dialect            string
	maxRowMiB, badRows int
	badRowsFile        string

	streams, maxStreams, batchBytes         int
	allowDuplicates, restart, changed, wait bool
	deferIndex, progressFile                string
	output                                  string
}

// mostBatchBytes is what vector.LoadOptions takes.
const mostBatchBytes = 32 << 20

// mostRowMiB keeps the sums of sizes from overflowing.
const mostRowMiB = 1 << 20

func loadCommand(p Process) *cobra.Command {
	l := &load{}
	cmd := command(p, "load FILE --collection NAME", "Load files of vectors or texts into a collection", commandline.Arguments(1, math.MaxInt), l.define, l.run)
	cmd.Long = "Load files of vectors, or of texts with --embed, into a collection. The collection is created if it does not exist.\n" +
		"FILE is one or several files, folders or patterns, or - for standard input. Files may be compressed with gzip or zstd.\n\n" +
		"A table has a column of IDs and a column of vectors; the other columns become payload. The ID of a row of a matrix is its number,\n" +
		"counted through all files. A row replaces the stored point with its ID, including the payload, unless you add --update.\n\n" +
		"A load that stops or fails saves its progress in a file beside FILE. Run the same command again to continue. If FILE has changed, for\n" +
		"example because a bad row was repaired, add --continue."
	return cmd
}

func (l *load) define(f *commandline.Set) {
	l.target.define(f)
	l.to.define(f)
	l.embedding.defineWriting(f, "column")
	f.StringVar(&l.settings, "settings", "", "file with the settings of an exported collection, or none; by default FILE"+vectorfile.SettingsSuffix)
	f.StringVar(&l.shardKey, "shard-key", "", `shard key of the rows without one; 7 is a number, and '"7"' a word`)
	f.StringVar(&l.format, "format", "", vectorfile.FormatNames+"; by default from the name or the content")
	f.StringVar(&l.file.IDColumn, "id-column", "id", "column of the IDs")
	f.StringVar(&l.file.VectorColumn, "vector-column", "vector", "column of the vectors; by default vector, or the only one that can be; 'e*' names a column for each dimension, and '*' all numbered columns, except those of --id-column and --payload")
	f.StringSliceVar(&l.types, "type", nil, "CSV and partitions: types of columns, as COLUMN:TYPE with text, integer, float, bool or json, which parses text in every format; by default that of the index, or of the stored points, or a guess")
	f.StringVar(&l.dialect, "csv-dialect", "auto", "auto, quoted, unquoted, postgresql (t, f and arrays) or postgresql-text (also backslash escapes)")
	f.IntVar(&l.maxRowMiB, "max-row-mib", vectorfile.DefaultMaxRow>>20, "MiB of memory that a decoded row may take")
	f.IntVar(&l.badRows, "skip-bad-rows", 0, "number of bad rows to skip before the load stops")
	f.StringVar(&l.badRowsFile, "bad-rows-file", "", "JSON lines to append the skipped rows to; by default FILE.COLLECTION"+vectorfile.SkippedSuffix)
	f.StringSliceVar(&l.file.Payload, "payload", nil, "columns to load as payload, separated by commas; by default all other columns")
	f.BoolVar(&l.noPayload, "no-payload", false, "load no payload")
	f.BoolVar(&l.file.Number, "number", false, "number the rows instead of reading IDs")
	f.Uint64Var(&l.file.FirstID, "first-id", 0, "ID of the first row, if rows are numbered")
	f.BoolVar(&l.file.NameIDs, "name-ids", false, "turn an ID that is neither a number nor a UUID into a UUID, and keep its text in the payload")

	f.IntVar(&l.streams, "streams", 0, "number of concurrent requests at the start; 0 means two for each peer, or one with --allow-duplicates")
	f.IntVar(&l.maxStreams, "max-streams", 0, "maximum number of concurrent requests; 0 means --streams")
	f.IntVar(&l.batchBytes, "batch-bytes", 0, "size of a request, at most 32 MiB; 0 means 512 KiB")
	f.BoolVar(&l.allowDuplicates, "allow-duplicates", false, "let a row replace an earlier row with the same ID; the order is certain only with one stream (see --streams, --max-streams)")
	f.StringVar(&l.deferIndex, "defer-index", "auto", "delay indexing until everything is loaded: never, auto (if the collection is empty) or always")
	f.BoolVar(&l.wait, "wait", false, "wait until the index is built")
	f.BoolVar(&l.restart, "restart", false, "start at the first row, even if an earlier load stopped later")
	f.BoolVar(&l.changed, "continue", false, "continue after the loaded rows although FILE has changed, for example because a bad row was repaired")
	f.StringVar(&l.progressFile, "progress-file", "", "file for the progress of the load; by default beside FILE")
	f.StringVar(&l.output, "output", "text", "text or json, of the summary")
}

func (l *load) run(ctx context.Context, s *settings, args []string) (err error) {
	options, err := l.check(s)
	if err != nil {
		return err
	}
	paths, err := vectorfile.Expand(args, s.note)
	if err != nil {
		return err
	}
	exported, err := readAllSettings(l.settings, paths)
	if err != nil {
		return err
	}
	rows, err := l.open(s, args, paths, exported)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	if rows.Example == nil && exported == nil {
		return fmt.Errorf("loading %s: it has no rows", args[0])
	}
	record, err := l.record(s, paths, rows)
	if err != nil {
		return err
	}
	if options.Skip, err = record.resume(l.restart, l.changed); err != nil {
		return err
	}
	db, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := l.to.find(ctx, s, db, l.target.collection); err != nil {
		return err
	}
	rows.skipped = record.skippedBefore(options.Skip)
	if options.Skip, err = l.prepare(ctx, s, rows, exported, options.Skip); err != nil {
		return err
	}
	rows.skipped = record.skippedBefore(options.Skip) // none if the load starts over
	skips := &skipper{s: s, source: rows, record: record, most: l.badRows, positions: slices.Clone(rows.skipped)}
	skips.flags = l.flagsForSkipped(s.flags, exported)
	skips.path = cmp.Or(l.badRowsFile, l.besideFile(paths[0], rows.Piped)+vectorfile.SkippedSuffix)
	record.setSkipped(skips.positions)
	return l.load(ctx, s, filepath.Base(args[0]), skips, options)
}

// besideFile returns the start of the names of the files that a load writes.
func (l *load) besideFile(path string, piped bool) string {
	if piped {
		path = "stdin"
	}
	return path + "." + strings.ReplaceAll(l.target.collection, string(filepath.Separator), "_")
}

// checkReading reads the flags that say how files are read.
func (l *load) checkReading() (err error) {
	if l.maxRowMiB < 1 || l.maxRowMiB > mostRowMiB || l.badRows < 0 {
		return commandline.Usage("--max-row-mib must be positive, and --skip-bad-rows must not be negative")
	}
	l.file.MaxRow = l.maxRowMiB << 20
	l.file.Tolerant = l.badRows > 0
	l.file.OptionalVector = l.to.update
	l.file.Types = map[string]vectorfile.Type{}
	known := []vectorfile.Type{vectorfile.Text, vectorfile.Integer, vectorfile.Float, vectorfile.Bool, vectorfile.JSON}
	for _, given := range l.types {
		at := strings.LastIndexByte(given, ':')
		t := vectorfile.Type(given[at+1:])
		if at < 1 || !slices.Contains(known, t) {
			return commandline.Usage("--type: %q is not COLUMN:TYPE with one of text, integer, float, bool, json", given)
		}
		l.file.Types[given[:at]] = t
	}
	l.file.Dialect, err = commandline.OneOf("csv-dialect", l.dialect, commandline.Word[vectorfile.Dialect]("auto", ""),
		commandline.Word("quoted", vectorfile.Quoted), commandline.Word("unquoted", vectorfile.Unquoted),
		commandline.Word("postgresql", vectorfile.PostgreSQL), commandline.Word("postgresql-text", vectorfile.PostgreSQLText))
	return err
}

// open leaves the columns that no flag names to the settings of an export, or to the reader.
func (l *load) open(s *settings, args, paths []string, exported *settingsFile) (rows *source, err error) {
	if slices.Contains(paths, "-") && s.process.InTerminal {
		return nil, commandline.Usage("standard input is a terminal: pipe a file into it, or name one")
	}
	o := l.file
	columns := cmp.Or(exported, &settingsFile{})
	if !s.flags.Changed("id-column") {
		o.IDColumn = columns.IDColumn
	}
	if !s.flags.Changed("vector-column") {
		o.VectorColumn = columns.VectorColumn
	} else if exported != nil && o.VectorColumn != exported.VectorColumn {
		return nil, commandline.Usage("--vector-column: %s names the column %q; remove the flag, or add --settings none", exported.path, exported.VectorColumn)
	}
	if columns.MaxRowMiB > l.maxRowMiB && !s.flags.Changed("max-row-mib") {
		s.note("the settings of the export let a row take %d MiB of memory; --max-row-mib sets another limit", columns.MaxRowMiB)
		o.MaxRow = min(columns.MaxRowMiB, mostRowMiB) << 20
	}
	o.NameIDs = o.NameIDs || exported != nil
	o.OnlyVectors = exported != nil
	o.TextColumn = l.embedding.field
	o.Note = s.noteOnce
	if slices.Contains(paths, l.badRowsFile) {
		return nil, commandline.Usage("--bad-rows-file: %s is being loaded; name another file", l.badRowsFile)
	}
	rows = &source{tolerant: o.Tolerant, exported: exported != nil}
	if number, err := strconv.ParseUint(l.shardKey, 10, 64); err == nil {
		rows.shardKey = number
	} else if l.shardKey != "" {
		rows.shardKey = strings.Trim(l.shardKey, `"`)
	}
	if len(paths) > 1 {
		s.note("reading %d files, from %s to %s", len(paths), paths[0], paths[len(paths)-1])
	}
	rows.Set, err = vectorfile.OpenSet(args, paths, s.process.In, o)
	return rows, err
}

// check returns an error for contradictory flags.
func (l *load) check(s *settings) (o vector.LoadOptions, err error) {
	if err := checkOutput(l.output); err != nil {
		return o, err
	}
	if err := l.embedding.checkWriting(s.flags); err != nil {
		return o, err
	}
	if err := l.checkReading(); err != nil {
		return o, err
	}
	if l.format != "" {
		var known bool
		l.file.Format, known = vectorfile.ParseFormat(l.format)
		if !known {
			return o, commandline.Usage("--format: %q is not one of %s", l.format, vectorfile.FormatNames)
		}
	}
	if l.noPayload {
		if len(l.file.Payload) > 0 {
			return o, commandline.Usage("--payload and --no-payload cannot be used together")
		}
		l.file.Payload = []string{}
	}
	if _, err := s.connection.Config(s.process.Env, s.process.Err); err != nil {
		return o, err
	}
	if err := l.target.check(); err != nil {
		return o, err
	}
	return l.loadOptions()
}

// loadOptions reads the flags that say how rows are sent.
func (l *load) loadOptions() (o vector.LoadOptions, err error) {
	o = vector.LoadOptions{BatchBytes: l.batchBytes, Streams: l.streams, MaxStreams: l.maxStreams, AllowDuplicates: l.allowDuplicates}
	if l.streams < 0 || l.maxStreams < 0 || l.batchBytes < 0 {
		return o, commandline.Usage("--streams, --max-streams and --batch-bytes must not be negative")
	}
	if l.batchBytes > mostBatchBytes {
		return o, commandline.Usage("--batch-bytes: %d is more than %d", l.batchBytes, mostBatchBytes)
	}
	if l.allowDuplicates && l.streams == 0 {
		o.Streams = 1 // several may change the order
	}
	if l.restart && l.changed {
		return o, commandline.Usage("--restart and --continue cannot be used together")
	}
	o.DeferIndexing, err = commandline.OneOf("defer-index", l.deferIndex,
		commandline.Word("auto", vector.DeferAuto), commandline.Word("never", vector.DeferNever), commandline.Word("always", vector.DeferAlways))
	return o, err
}

// record returns the file with the progress of the load.
func (l *load) record(s *settings, paths []string, rows *source) (*record, error) {
	if rows.Piped {
		return nil, nil
	}
	payload := "all"
	if l.file.Payload != nil {
		payload = strings.Join(l.file.Payload, ",")
	}
	reading := map[string]string{
		"format": string(rows.Format), "id column": l.file.IDColumn, "vector column": l.file.VectorColumn, "payload": payload,
		"numbered": fmt.Sprint(l.file.Number), "first id": fmt.Sprint(l.file.FirstID), "names as ids": fmt.Sprint(l.file.NameIDs),
		"vector name": l.target.vectorName, "embedded column": l.embedding.field, "shard key": l.shardKey,
	}
	// An empty value equals that of a checkpoint without the key.
	reading["csv dialect"] = string(l.file.Dialect)
	reading["update"] = ""
	if l.to.update {
		reading["update"] = "true"
	}
	where := cmp.Or(l.progressFile, l.besideFile(paths[0], false)+".progress")
	return newRecord(where, paths, s.connection.Target, l.target.collection, reading)
}

func (l *load) load(ctx context.Context, s *settings, name string, skips *skipper, o vector.LoadOptions) error {
	rows, record := skips.source, skips.record
	c := l.to.c
	if o.Skip > 0 {
		s.note("continuing at row %s", count(int64(o.Skip)))
	}
	show := newReporter(s.process.Err, s.process.Terminal, name, o.Skip, rows.total)
	if err := record.save(o.Skip); err != nil {
		s.note("vector: %v; a load that stops will have to start over", err)
		record = nil
	}
	o.Progress = func(stats vector.LoadStats) {
		show.update(stats)
		record.note(stats.Acknowledged)
	}
	o.Omit = skips.omit
	all := rows.all(o.Skip, l.file.FirstID)
	all = l.embedding.embed(ctx, all, embedJob{vectorName: rows.vectorName, skip: o.Skip, journal: openJournal(record, l.embedding.model), show: show})
	if l.updatesPayloads(rows) {
		s.note("the rows have no vector, so only payloads change")
	}
	if l.needsStoredPoints(rows) {
		all = l.to.onlyStored(ctx, all, o.Skip)
	}
	all = l.to.onlyCurrentVectors(ctx, all, o.Skip)
	stats, err := l.to.load(ctx, skips.markEarlier(all), o)
	show.close(err == nil)
	skips.report()
	if failed, is := errors.AsType[*vector.LoadError](err); is {
		failed.Err = skips.explain(failed.Err)
	}
	if err != nil {
		return l.stopped(ctx, err, record)
	}
	removed := record.remove()
	replaced := int64(l.to.info.Points) + int64(stats.Distinct) - int64(stats.Points)
	countsAreExact := o.Skip == 0 && !stats.Estimated
	if replaced > 0 && countsAreExact && !l.to.update {
		s.note("about %s stored points were replaced with their payload; --update keeps what the rows do not have", count(replaced))
	}
	if l.wait {
		s.note("waiting until the index of collection %s is built", l.target.collection)
		if _, err := c.AwaitIndexed(ctx); err != nil {
			return errors.Join(err, removed)
		}
	}
	return errors.Join(l.summary(ctx, s, c, o.Skip, len(skips.positions), stats), removed)
}

// needsStoredPoints reports whether a row without a vector can only be a change of a stored point.
func (l *load) needsStoredPoints(rows *source) bool {
	return l.to.update && l.embedding.field == "" && !rows.exported
}

// updatesPayloads reports whether the first row is only a change of the payload of a stored point.
func (l *load) updatesPayloads(rows *source) bool {
	if !l.needsStoredPoints(rows) || rows.Example == nil {
		return false
	}
	return len(rows.Example.Vector)+len(rows.Example.Vectors) == 0
}
