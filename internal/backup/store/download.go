package store

import (
	"context"
	"errors"
	"io"
	"time"
)

// Get reads the first bytes of an object, up to a limit.
func (s *Store) Get(ctx context.Context, key string, limit int64) ([]byte, error) {
	object := s.Open(ctx, key)
	defer func() { _ = object.Close() }()
	return io.ReadAll(io.LimitReader(object, limit))
}

// Open returns a reader of an object. If the connection breaks or hangs, the reader continues on a new one.
func (s *Store) Open(ctx context.Context, key string) io.ReadCloser {
	return &download{store: s, ctx: ctx, key: key}
}

type download struct {
	store  *Store
	ctx    context.Context
	key    string
	offset int64
	body   io.ReadCloser // nil without a connection
	cancel context.CancelFunc
}

func (d *download) Read(p []byte) (n int, err error) {
	good := func() bool { return err == nil || errors.Is(err, io.EOF) }
	if d.body != nil {
		if n, err = d.read(p); good() {
			return n, err
		}
	}
	if failed := d.store.try(d.ctx, "reading", d.key, func(attempt context.Context) error {
		if err := d.connect(attempt); err != nil {
			return err
		}
		if n, err = d.read(p); good() {
			return nil
		}
		return err
	}); failed != nil {
		return 0, failed
	}
	return n, err
}

// connect opens a connection that outlives the attempt.
func (d *download) connect(attempt context.Context) (err error) {
	_ = d.Close()
	ctx, cancel := context.WithCancel(d.ctx)
	defer context.AfterFunc(attempt, cancel)()
	d.cancel = cancel
	d.body, err = d.store.api.open(ctx, d.store.config.Prefix+d.key, d.offset) //nolint:contextcheck // see above
	return err
}

// read drops the bytes that come with an error; the next connection sends them again.
func (d *download) read(p []byte) (int, error) {
	defer time.AfterFunc(d.store.config.Patience/4, d.cancel).Stop()
	n, err := d.body.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	d.offset += int64(n)
	return n, err
}

func (d *download) Close() error {
	if d.cancel != nil {
		d.cancel()
	}
	if d.body != nil {
		_ = d.body.Close()
	}
	d.body = nil
	return nil
}
