package standby

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// stallTimeout is how long a stream may be without a byte. The server gives up after as long.
	stallTimeout = 5 * time.Minute
	applyTimeout = time.Hour
	// applyGap separates the replicas, so that a read that found one of them locked reaches the next.
	applyGap = time.Second
)

var (
	errStalled   = errors.New("the stream has stalled")
	errAbandoned = errors.New("the upload was abandoned")
)

// snapshot sends the snapshot of one replica to several others.
type snapshot struct {
	shard shardName
	from  *clusterapi.Client
	to    []*clusterapi.Client
	// serving is true if clients may be reading those.
	serving bool
	// beforeApply is called when the whole snapshot is uploaded, and before any replica applies it. An error prevents that.
	beforeApply func() error
	// received counts the bytes from the source.
	received int64
}

// upload is the request that brings a snapshot to one replica. The replica applies it when the body is closed without an
// error, and not before.
type upload struct {
	body   *io.PipeWriter
	answer chan error
}

func startUpload(ctx context.Context, peer *clusterapi.Client, s shardName) upload {
	reader, writer := io.Pipe()
	u := upload{body: writer, answer: make(chan error, 1)}
	go func() {
		err := peer.UploadShard(ctx, s.collection, s.id, reader)
		_ = reader.CloseWithError(err)
		u.answer <- err
	}()
	return u
}

// copy goes on to the last replica once the first has begun, even if the context ends: a promotion may follow.
func (s *snapshot) copy(ctx context.Context) error {
	streaming, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	stall := time.AfterFunc(stallTimeout, func() { stop(errStalled) })
	defer stall.Stop()
	stream, err := s.from.StreamShardCompressed(streaming, s.shard.collection, s.shard.id)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()

	// The uploads end with the stream until they are whole. From then on, only applyTimeout ends them.
	uploading, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	detach := context.AfterFunc(streaming, abandon)
	var uploads []upload
	var bodies []io.Writer
	for _, peer := range s.to {
		u := startUpload(uploading, peer, s.shard)
		defer func() { _ = u.body.CloseWithError(errAbandoned) }()
		uploads = append(uploads, u)
		bodies = append(bodies, u.body)
	}
	err = copyTar(io.MultiWriter(bodies...), &meter{stream, &s.received, stall})
	if err != nil && streaming.Err() == nil {
		return err
	}
	if err != nil || !detach() {
		return context.Cause(streaming)
	}
	if err := s.beforeApply(); err != nil {
		return err
	}

	defer time.AfterFunc(applyTimeout, abandon).Stop()
	for i, u := range uploads {
		if i > 0 && s.serving {
			time.Sleep(applyGap)
		}
		_ = u.body.Close()
		// After a failure the other replicas stay as they are, so that one bad snapshot cannot ruin all.
		if err := <-u.answer; err != nil {
			return err
		}
	}
	return nil
}

// copyTar copies a snapshot without its compression, and checks that it is whole.
func copyTar(to io.Writer, from io.Reader) error {
	buffered := bufio.NewReader(from)
	if magic, _ := buffered.Peek(4); string(magic) != "\x28\xb5\x2f\xfd" {
		return archive.CopySnapshot(to, buffered)
	}
	decoder, err := zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return fmt.Errorf("decompressing the snapshot: %w", err)
	}
	defer decoder.Close()
	return archive.CopySnapshot(to, decoder)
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
