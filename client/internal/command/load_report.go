package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// stopped returns an error that says how far the load came and how to continue.
func (l *load) stopped(ctx context.Context, err error, record *record) error {
	failed, is := errors.AsType[*vector.LoadError](err)
	if !is {
		return err
	}
	acknowledged := failed.Stats.Acknowledged
	why := cause(ctx, failed.Err)
	same, instead := "the same command", ""
	if l.restart {
		same = "the same command without --restart"
		instead = " instead of --restart"
	}
	if errors.As(err, new(*vector.CountError)) || errors.Is(err, errEqualVectors) {
		// What is missing or wrong may be any row, so that none can be skipped.
		again := "the same command loads everything again"
		if removeErr := record.remove(); removeErr != nil {
			again = "with --restart " + again
		}
		return fmt.Errorf("loading into collection %s: %w: %s", l.target.collection, why, again)
	}
	next := same + " continues there"
	if !l.restart {
		next += ", with --restart it starts over"
	}
	if errors.Is(err, vector.ErrNoRoom) {
		next = "once there is room, " + next
	}
	if errors.As(err, new(*vectorfile.RowError)) || errors.As(err, new(*vector.DocumentError)) {
		next = "repair the file, and the same command with --continue" + instead + " continues there"
	}
	if saveErr := record.save(acknowledged); record == nil || saveErr != nil {
		next = "its progress is not saved: the next load starts over"
	}
	if isSkippable(err) {
		next += "; --skip-bad-rows N leaves out up to N such rows"
	}
	if failed.Stats.Phase == vector.LoadUploading {
		return fmt.Errorf("loading into collection %s: %w; %s rows are loaded: %s", l.target.collection, why, count(int64(acknowledged)), next)
	}
	return fmt.Errorf("loading into collection %s: %w; all %s rows are sent, and it is not known whether searches find them: %s waits for that",
		l.target.collection, why, count(int64(acknowledged)), same)
}

// cause returns why a load ended. For a load that was told to stop, it is what failed besides, such as restoring
// indexing.
func cause(ctx context.Context, err error) error {
	if ctx.Err() == nil {
		return err
	}
	if besides := besidesStopping(ctx, err); besides != nil {
		return fmt.Errorf("stopped: %w", besides)
	}
	return errors.New("stopped")
}

func besidesStopping(ctx context.Context, err error) error {
	if several, is := err.(interface{ Unwrap() []error }); is { //nolint:errorlint // what is inside of each is not of interest
		var list []error
		for _, one := range several.Unwrap() {
			list = append(list, besidesStopping(ctx, one))
		}
		return errors.Join(list...)
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.Cause(ctx)) {
		return nil
	}
	return err
}

// loaded is the summary in JSON.
type loaded struct {
	Collection string  `json:"collection"`
	Rows       int     `json:"rows"`
	Earlier    int     `json:"earlier"`
	Skipped    int     `json:"skipped,omitempty"`
	Points     uint64  `json:"points"`
	Estimated  bool    `json:"points_estimated,omitempty"`
	Indexed    uint64  `json:"indexed_vectors"`
	Bytes      int64   `json:"bytes"`
	Batches    int     `json:"batches"`
	Rejected   int     `json:"rejected"`
	Streams    int     `json:"streams"`
	Deferred   bool    `json:"indexing_deferred"`
	Upload     float64 `json:"upload_seconds"`
	Apply      float64 `json:"apply_seconds"`
	Rate       float64 `json:"rows_per_second"`
}

func (l *load) summary(ctx context.Context, s *settings, c *vector.Collection[document], earlier, skipped int, stats vector.LoadStats) error {
	info, err := c.Info(ctx)
	if err != nil {
		return err
	}
	if l.output == "json" {
		return json.NewEncoder(s.process.Out).Encode(loaded{
			Collection: c.Name(), Rows: stats.Documents, Earlier: earlier, Skipped: skipped, Points: stats.Points, Indexed: info.Indexed, Bytes: stats.Bytes,
			Batches: stats.Batches, Rejected: stats.Rejected, Streams: stats.Streams, Deferred: stats.Deferred, Estimated: stats.Estimated,
			Upload: stats.Upload.Seconds(), Apply: stats.Apply.Seconds(), Rate: stats.Rate(),
		})
	}
	var b strings.Builder
	fmt.Fprintf(&b, "loaded %s rows in %s (%s rows/s), applied in %s\n", count(int64(stats.Documents)), short(stats.Upload), count(int64(stats.Rate())), short(stats.Apply))
	if earlier > 0 {
		fmt.Fprintf(&b, "%s rows were loaded earlier\n", count(int64(earlier)))
	}
	if stats.Rejected > 0 {
		fmt.Fprintf(&b, "the server rejected %s requests, which were sent again; %d streams at the end\n", count(int64(stats.Rejected)), stats.Streams)
	}
	fmt.Fprintf(&b, "collection %s has %s points, %s vectors are indexed so far\n", c.Name(), pointsText(stats), count(int64(info.Indexed)))
	_, err = s.process.Out.Write([]byte(b.String()))
	return err
}

// pointsText is the number of points after a load.
func pointsText(stats vector.LoadStats) string {
	text := count(int64(stats.Points)) //nolint:gosec // a number of documents
	if stats.Estimated {
		return "about " + text
	}
	return text
}

func short(d time.Duration) string {
	if d < time.Second {
		return d.Round(time.Millisecond).String()
	}
	return d.Round(100 * time.Millisecond).String()
}
