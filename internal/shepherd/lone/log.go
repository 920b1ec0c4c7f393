package lone

import (
	"bytes"
	"context"
	"io"
	"os"
	"time"

	"golang.org/x/time/rate"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// LogFile is where the chart lets the server write its warnings and errors, unbuffered, among its own files.
const LogFile = "warnings.log"

const (
	// The size of the file is looked at, because a node has few instances of inotify. After a sign of trouble, each millisecond
	// can be a lost write.
	calmLogEvery     = 50 * time.Millisecond
	troubledLogEvery = 5 * time.Millisecond
	// mostLogBytes is the size from which the file is emptied.
	mostLogBytes = 256 << 10
	// loggedReads bounds the reads a second that follow from the log, however many lines it gets.
	loggedReads = 20
)

// failures are logged when the server may give up a replica: after a write to it, and after a write with an ordering that it was
// to coordinate (lib/collection/src/shards/replica_set/update.rs).
var failures = [][]byte{[]byte("Failed to update shard"), []byte("Failed to apply update with")}

// serverLog follows a file to which the server appends whole lines.
type serverLog struct {
	path string
	read int64
}

// hasNewFailure is false after any error, because the rounds go on without the log.
func (l *serverLog) hasNewFailure() bool {
	info, err := os.Stat(l.path)
	if err != nil || info.Size() == l.read {
		return false
	}
	if info.Size() > mostLogBytes && os.Truncate(l.path, 0) == nil {
		l.read = 0
		return true // the lines that went may have had one
	}
	file, err := os.Open(l.path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	text, _ := io.ReadAll(io.NewSectionReader(file, l.read, mostLogBytes))
	l.read += int64(len(text))
	if len(text) == 0 { // somebody else has emptied it
		l.read = 0
	}
	return bytes.Contains(text, failures[0]) || bytes.Contains(text, failures[1])
}

// followLog begins a round as soon as the server has logged a failure.
func (w *Watch) followLog(ctx context.Context) {
	log, reads := serverLog{path: w.options.ServerLog}, rate.NewLimiter(loggedReads, 2*mostCollections)
	for due := false; wait.Sleep(ctx, w.logEvery()) == nil; {
		due = log.hasNewFailure() || due
		if due && w.beginAfterFailure(ctx, reads) {
			due = false
		}
	}
}

func (w *Watch) logEvery() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Now().Before(w.askUntil) {
		return troubledLogEvery
	}
	return calmLogEvery
}

// beginAfterFailure reports false if the round must wait.
func (w *Watch) beginAfterFailure(ctx context.Context, reads *rate.Limiter) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if len(w.view.Peers) < leastActive {
		return true
	}
	if !reads.AllowN(now, min(max(len(w.collections), 1), mostCollections)) {
		return false
	}
	w.askUntil = now.Add(askFor)
	w.inquireAhead()
	w.requests.Go(func() { w.round(ctx, false) })
	return true
}
