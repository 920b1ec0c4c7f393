package lone

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/rounds"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// File is the record's name among shepherd's files on the data volume. Another format gets another name.
const File = "lone-writes-v1.json"

// retryEvery is the time between two attempts to write the record, and between two looks for the operator's clearance.
const retryEvery = 5 * time.Second

// Claims is the part of the API server that a Record uses.
type Claims interface {
	Claim(ctx context.Context, ordinal int) (claim kube.Claim, found bool, err error)
	AnnotateClaim(ctx context.Context, ordinal int, annotations map[string]*string) error
}

// Record keeps the spans on the data volume, which needs no API server, and copies them to its claim, where tend reads them.
type Record struct {
	storage string
	claims  Claims
	ordinal int
	log     *slog.Logger
	// Both get a value when a span is added.
	storing, publishing chan struct{}
	// stored is the content of the file; only store uses it.
	stored string

	mu    sync.Mutex
	spans protocol.LoneWrites
}

// OpenRecord reads the record on the volume of an ordinal. If the file is damaged, its copy on the claim stays.
func OpenRecord(storage string, claims Claims, ordinal int, log *slog.Logger) *Record {
	r := &Record{
		storage: storage, claims: claims, ordinal: ordinal, log: log,
		storing: make(chan struct{}, 1), publishing: make(chan struct{}, 1),
	}
	text, err := os.ReadFile(start.NotePath(storage, File))
	if err == nil {
		r.spans, err = protocol.ParseLoneWrites(string(text))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Error("opening the record of lone writes", "error", err.Error())
	}
	r.stored = r.spans.String()
	return r
}

// Add returns at once, and has the spans written.
func (r *Record) Add(spans ...protocol.Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := r.spans.With(spans...)
	if next.String() == r.spans.String() {
		return
	}
	r.spans = next
	r.log.Error("acknowledged writes may be lost", "record", next.String())
	rounds.Wake(r.storing)
	rounds.Wake(r.publishing)
}

func (r *Record) current() protocol.LoneWrites {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.spans
}

// Run writes the record until the context ends. The volume and the API server do not wait for each other.
func (r *Record) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { rounds.Repeat(ctx, retryEvery, r.publishing, r.publish) })
	rounds.Repeat(ctx, retryEvery, r.storing, r.store)
	r.store(ctx)
	running.Wait()
}

func (r *Record) store(context.Context) {
	text := r.current().String()
	if text == r.stored {
		return
	}
	if err := r.write(text); err != nil {
		r.log.Error("storing the record of lone writes", "error", err.Error())
		return
	}
	r.stored = text
}

func (r *Record) write(text string) error {
	if text != "" {
		return start.WriteNote(r.storage, File, text)
	}
	if err := os.Remove(start.NotePath(r.storage, File)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing %s from the volume: %w", File, err)
	}
	return nil
}

// publish makes no request without a span.
func (r *Record) publish(ctx context.Context) {
	spans := r.current()
	if len(spans) == 0 {
		return
	}
	claim, found, err := r.claims.Claim(ctx, r.ordinal)
	if err == nil && found {
		err = r.annotate(ctx, claim, reconciled(spans, claim))
	}
	if err != nil {
		r.log.Debug("copying the record of lone writes to the claim", "error", err.Error())
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spans = reconciled(r.spans, claim)
}

// reconciled returns the spans that are not cleared. The claim may have some that a full volume did not take.
func reconciled(spans protocol.LoneWrites, claim kube.Claim) protocol.LoneWrites {
	return spans.After(claim.LoneWritesCleared).With(claim.OpenLoneWrites()...)
}

func (r *Record) annotate(ctx context.Context, claim kube.Claim, spans protocol.LoneWrites) error {
	text := spans.String()
	if text == claim.LoneWrites.String() {
		return nil
	}
	annotations := map[string]*string{protocol.AnnotationLoneWrites: nil}
	if text != "" {
		annotations[protocol.AnnotationLoneWrites] = &text
	}
	return r.claims.AnnotateClaim(ctx, r.ordinal, annotations)
}
