package standby

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

const (
	// stallTimeout is how long a stream may be without a byte. The server gives up after as long.
	stallTimeout = 5 * time.Minute
	applyTimeout = time.Hour
	// applyGap separates the replicas, so that a read that found one of them locked reaches the next.
	applyGap = time.Second
)

// transfer sends one partial snapshot to several replicas.
type transfer struct {
	shard    shardName
	from     *clusterapi.Client
	to       []*clusterapi.Client
	baseline clusterapi.Manifest
	// beforeApply is called when the whole snapshot is uploaded, and before any replica applies it. An error prevents
	// that. It may be nil.
	beforeApply func(sent clusterapi.Manifest) error
	// received counts the bytes from the source.
	received int64
}

var errAbandoned = errors.New("the upload was abandoned")

// upload is the request that brings a snapshot to one replica. The replica applies it when the body is closed without an
// error, and not before.
type upload struct {
	peer   *clusterapi.Client
	body   *io.PipeWriter
	answer chan error
}

func startUpload(ctx context.Context, peer *clusterapi.Client, s shardName) upload {
	reader, writer := io.Pipe()
	u := upload{peer: peer, body: writer, answer: make(chan error, 1)}
	go func() {
		err := peer.RecoverPartial(ctx, s.collection, s.id, reader)
		_ = reader.CloseWithError(err)
		u.answer <- err
	}()
	return u
}

// apply lets the replica apply the snapshot. The server may answer 500 after a success, so only the manifest tells.
func (u upload) apply(ctx context.Context, s shardName, sent clusterapi.Manifest) error {
	_ = u.body.Close()
	answer := <-u.answer
	got, err := u.peer.Manifest(ctx, s.collection, s.id)
	if marks.Signature(got) != marks.Signature(sent) {
		return errors.Join(fmt.Errorf("the replica at %s has not applied the snapshot", u.peer.URL()), answer, err)
	}
	return nil
}

// run returns when no replica applies a snapshot any longer, even if the context has ended: a promotion may follow.
func (t *transfer) run(ctx context.Context) error {
	streaming, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	stall := time.AfterFunc(stallTimeout, func() { stop(errors.New("the stream has stalled")) })
	defer stall.Stop()
	snapshot, err := t.from.StreamPartial(streaming, t.shard.collection, t.shard.id, t.baseline)
	if err != nil {
		return err
	}
	defer func() { _ = snapshot.Close() }()

	// The uploads end with the stream until they are whole. From then on, only applyTimeout ends them.
	uploading, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	detach := context.AfterFunc(streaming, abandon)
	var uploads []upload
	var bodies []io.Writer
	for _, peer := range t.to {
		u := startUpload(uploading, peer, t.shard)
		defer func() { _ = u.body.CloseWithError(errAbandoned) }()
		uploads = append(uploads, u)
		bodies = append(bodies, u.body)
	}
	sent, err := copySnapshot(io.MultiWriter(bodies...), &meter{snapshot, &t.received, stall})
	if err != nil && streaming.Err() == nil {
		return err
	}
	if err != nil || !detach() {
		return context.Cause(streaming)
	}
	if t.beforeApply != nil {
		if err := t.beforeApply(sent); err != nil {
			return err
		}
	}

	defer time.AfterFunc(applyTimeout, abandon).Stop()
	for i, u := range uploads {
		if i > 0 && wait.Sleep(ctx, applyGap) != nil {
			return context.Cause(ctx)
		}
		// After a failure the other replicas stay as they are, so that one bad snapshot cannot ruin all.
		if err := u.apply(uploading, t.shard, sent); err != nil {
			return err
		}
	}
	return nil
}

// copySnapshot copies a snapshot as a plain tar, checks that it is whole, and returns its manifest.
func copySnapshot(to io.Writer, from io.Reader) (clusterapi.Manifest, error) {
	buffered := bufio.NewReader(from)
	from = buffered
	// A gateway may have dropped the request for zstd.
	if magic, _ := buffered.Peek(4); string(magic) == "\x28\xb5\x2f\xfd" {
		decoder, err := zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, fmt.Errorf("decompressing the snapshot: %w", err)
		}
		defer decoder.Close()
		from = decoder
	}
	manifest := clusterapi.Manifest{}
	err := archive.WalkSnapshot(to, from, func(name string, content io.Reader) error {
		if !strings.HasSuffix(name, "files/segment_manifest.json") {
			return nil
		}
		var segment clusterapi.Segment
		err := json.NewDecoder(content).Decode(&segment)
		manifest[segment.ID] = segment
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(manifest) == 0 {
		return nil, errors.New("the snapshot has no segment manifests: see shepherd check --features")
	}
	return manifest, nil
}

// meter counts the bytes of a stream, and puts off its stall timer with each read.
type meter struct {
	io.Reader
	bytes *int64
	stall *time.Timer
}

func (m *meter) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	*m.bytes += int64(n)
	m.stall.Reset(stallTimeout)
	return n, err
}

// equalize copies the newest replica of a shard to those of the standby that answer and differ, and returns what it has.
func (o observation) equalize(ctx context.Context, s shardName, copies replicas, rec record) (revision, error) {
	newest, has, _ := copies.newest(rec)
	behind := copies.behind(rec)
	if len(behind) == 0 {
		return has, nil
	}
	t := transfer{shard: s, from: o.Peers[newest], to: o.clients(behind), baseline: clusterapi.Manifest{}}
	if !rec.Faulty {
		t.baseline = immutableBaseline(copies, behind)
	}
	return has, t.run(ctx)
}

// CopyReplica copies a peer's replica of shard 0 into another collection of that peer, with the baseline, the checks and
// the requests of a cycle. It is for the check of the features.
func CopyReplica(ctx context.Context, peer *clusterapi.Client, from, to string, incremental bool) error {
	baseline := clusterapi.Manifest{}
	if incremental {
		copied, err := peer.Manifest(ctx, to, 0)
		if err != nil {
			return err
		}
		baseline = incrementalBaseline(copied)
	}
	snapshot, err := peer.StreamPartial(ctx, from, 0, baseline)
	if err != nil {
		return err
	}
	defer func() { _ = snapshot.Close() }()
	target := shardName{collection: to}
	u := startUpload(ctx, peer, target)
	sent, err := copySnapshot(u.body, snapshot)
	if err == nil {
		return u.apply(ctx, target, sent)
	}
	_ = u.body.CloseWithError(errAbandoned)
	answer := <-u.answer
	// The upload has ended first, and its answer says why.
	if errors.Is(err, io.ErrClosedPipe) && answer != nil {
		return answer
	}
	return err
}
