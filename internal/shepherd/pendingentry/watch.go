// Package pendingentry runs in the sidecar, and notices a committed entry of the consensus that its server does not get past.
// It reads the server's files, because such a server does not start again. It reports the entry on the pod's claim, for
// `status`, an alert and `shepherd skip-entry`. Once that command has stored a decision, it tells the start script to
// restart the server without the entry. It never does so unasked, or for an entry that could apply.
package pendingentry

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
)

// File is in the shared directory, and has the index of an entry that can never apply, and "wait" or "skip" for the start script.
const File = "pending-entry"

const (
	// every is less than the start script waits for File after a failed start.
	every = 2 * time.Second
	// ReportAfter is how long an entry that could apply may take. An alert then fires within two minutes.
	ReportAfter = 45 * time.Second
	// Notice is the time in which all sidecars learn of a decision. Their servers then restart together: one that ran on would
	// acknowledge writes that the others miss, and could not get their replicas marked Dead.
	Notice = 3 * every
)

// Kubernetes is the part of the API server that a watch uses.
type Kubernetes interface {
	Claim(ctx context.Context, ordinal int) (claim kube.Claim, found bool, err error)
	AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error
	State(ctx context.Context) (map[string]string, error)
}

// Options configure Run.
type Options struct {
	Kubernetes Kubernetes
	Ordinal    int
	// Storage is the directory of the data volume, and Shared that of File.
	Storage, Shared string
	// Pending reports whether the server itself counts pending entries. On a full disk, its files may not.
	Pending func() bool
	// Wake makes the start script look for File at once.
	Wake func()
	Log  *slog.Logger
}

type watch struct {
	Options
	// entry is zero while none is pending.
	entry protocol.Entry
	since time.Time
	// judged is true once the committed entry is read.
	judged bool
	// reported is what the claim has; nil until it is read.
	reported *protocol.Entry
	skipping bool
}

// Run watches until the context ends.
func Run(ctx context.Context, options Options) {
	w, complaint := &watch{Options: options}, ""
	rounds.Repeat(ctx, every, nil, func(ctx context.Context) {
		text := ""
		if err := w.round(ctx); err != nil && ctx.Err() == nil {
			if text = err.Error(); text != complaint {
				w.Log.Warn("looking for a pending entry of the consensus", logfield.Error(err))
			}
		}
		complaint = text
	})
}

func (w *watch) round(ctx context.Context) error {
	if err := w.look(); err != nil {
		return err
	}
	return errors.Join(w.tellScript(), w.followDecision(ctx), w.report(ctx))
}

func (w *watch) look() error {
	storage := os.DirFS(w.Storage)
	next, committed, err := readNext(storage)
	if err != nil {
		return err
	}
	if !committed && !w.Pending() {
		next = 0
	}
	if next != w.entry.Index {
		w.entry, w.since, w.judged, w.skipping = protocol.Entry{Index: next}, time.Now(), false, false
	}
	if next == 0 || w.judged {
		return nil
	}
	if raw, err := readEntry(storage, next); err != nil {
		w.entry.Operation = "an entry that cannot be read: " + err.Error()
	} else {
		w.entry, w.judged = judge(raw), committed
	}
	if !committed { // another leader could still replace it
		w.entry.Never = ""
	}
	return nil
}

// followDecision reads the ConfigMap only while there is something to decide.
func (w *watch) followDecision(ctx context.Context) error {
	if w.entry.Never == "" || w.skipping {
		return nil
	}
	data, err := w.Kubernetes.State(ctx)
	if err != nil {
		return err
	}
	skips, err := protocol.ReadSkips(data)
	skip, decided := skips.Find(w.entry.EntryID)
	if !decided {
		return err
	}
	if err := wait.Sleep(ctx, min(time.Until(skip.At), Notice)); err != nil {
		return err
	}
	w.skipping = true
	defer w.Wake()
	defer w.Log.Warn("restarting the server without an entry of the consensus, as an operator has decided", "index", skip.Index, "operation", skip.Operation)
	return w.tellScript()
}

func (w *watch) tellScript() error {
	path := filepath.Join(w.Shared, File)
	if w.entry.Never == "" {
		if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	word := "wait"
	if w.skipping {
		word = "skip"
	}
	if err := os.WriteFile(path+".new", fmt.Appendln(nil, w.entry.Index, word), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func (w *watch) report(ctx context.Context) error {
	if w.reported == nil {
		claim, _, err := w.Kubernetes.Claim(ctx, w.Ordinal)
		if err != nil {
			return err
		}
		w.reported = &claim.PendingEntry
	}
	wanted := reportOf(w.entry, time.Since(w.since), *w.reported)
	if wanted == *w.reported {
		return nil
	}
	var text *string
	if wanted.Index != 0 {
		text = new(wanted.String())
	}
	w.reported = nil // a request that fails may have arrived
	if err := w.Kubernetes.AnnotateClaim(ctx, w.Ordinal, map[string]*string{protocol.AnnotationPendingEntry: text}); err != nil {
		return err
	}
	w.reported = &wanted
	return nil
}

// reportOf returns what the claim should say. The report of an earlier pod stays while its entry does.
func reportOf(pending protocol.Entry, age time.Duration, reported protocol.Entry) protocol.Entry {
	if pending.Never != "" || age >= ReportAfter || pending.Index == reported.Index {
		return pending
	}
	return protocol.Entry{}
}
