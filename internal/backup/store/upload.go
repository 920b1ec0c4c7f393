package store

import (
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // the checksum that every store knows, and that object lock requires
	"encoding/base64"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// S3 takes at most 10,000 parts of at least 5 MiB, so the default size is enough for an object of 156 GiB.
const (
	DefaultPartSize = 16 << 20
	MinPartSize     = 5 << 20
	maxParts        = 10_000
	// inFlight parts are sent at the same time, while one more is filled.
	inFlight = 3
)

// Put writes a small object.
func (s *Store) Put(ctx context.Context, key string, content []byte) error {
	return s.try(ctx, "writing", key, func(ctx context.Context) error {
		if err := s.api.put(ctx, s.config.Prefix+key, content); err != nil {
			return err
		}
		return s.confirm(ctx, key, int64(len(content)))
	})
}

// confirm uses a listing, because the writer may have no right to read.
func (s *Store) confirm(ctx context.Context, key string, size int64) error {
	objects, err := s.List(ctx, key)
	if err == nil && !slices.ContainsFunc(objects, func(o Object) bool { return o.Key == key && o.Size == size }) {
		return fmt.Errorf("the store accepted %d bytes and does not list them: check what stands in front of it", size)
	}
	return err
}

func digest(content []byte) []byte {
	sum := md5.Sum(content) //nolint:gosec // see the import
	return sum[:]
}

func checksum(content []byte) string { return base64.StdEncoding.EncodeToString(digest(content)) }

// Upload stores what produce writes, and returns its size. If produce fails, there is no object. It needs the memory of
// up to four parts, and repeats a part from there.
func (s *Store) Upload(ctx context.Context, key string, produce func(io.Writer) error) (int64, error) {
	return s.UploadSized(ctx, key, 0, produce)
}

// partSize returns the size of the parts, in whole MiB, for an object of at most so many bytes. It cannot grow on the way,
// because Cloudflare R2 needs equal parts.
func (s *Store) partSize(most int64) int64 {
	return max(s.config.PartSize, (most+maxParts<<20-1)/(maxParts<<20)<<20)
}

// UploadSized is Upload with parts that are large enough for so many bytes.
func (s *Store) UploadSized(ctx context.Context, key string, most int64, produce func(io.Writer) error) (int64, error) {
	u := &upload{store: s, key: key, partSize: int(s.partSize(most))}
	u.sending, u.ctx = errgroup.WithContext(ctx)
	u.sending.SetLimit(inFlight)
	err := produce(u)
	if err == nil && u.id == "" {
		return u.size, s.Put(ctx, key, u.buffer)
	}
	if err == nil && len(u.buffer) > 0 {
		err = u.send()
	}
	if err = cmp.Or(u.sending.Wait(), err); err == nil {
		err = u.complete(ctx)
	}
	if err != nil && u.id != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = s.api.abort(ctx, u.multipart()) // or else AbortUploads will
	}
	return u.size, err
}

// upload cuts a stream into parts.
type upload struct {
	store   *Store
	key, id string
	ctx     context.Context // ends with the first part that fails
	sending *errgroup.Group

	partSize int
	buffer   []byte
	sent     int
	size     int64

	mu    sync.Mutex
	parts []part
}

func (u *upload) multipart() multipart {
	return multipart{key: u.store.config.Prefix + u.key, id: u.id}
}

func (u *upload) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n := min(len(p)-written, u.partSize-len(u.buffer))
		u.reserve(len(u.buffer) + n)
		u.buffer = append(u.buffer, p[written:written+n]...)
		written += n
		u.size += int64(n)
		if len(u.buffer) == u.partSize {
			err = u.send()
		}
	}
	return written, err
}

// smallObject is the size up to which an object does not take the memory of a part.
const smallObject = 1 << 20

// reserve gives the buffer the size of a part once it outgrows a small object.
func (u *upload) reserve(size int) {
	small := u.sent == 0 && size <= smallObject
	if small || size <= cap(u.buffer) {
		return
	}
	buffer, _ := u.store.buffers.Get().(*[]byte)
	if buffer == nil || cap(*buffer) < u.partSize {
		buffer = new(make([]byte, 0, u.partSize))
	}
	u.buffer = slices.Insert(*buffer, 0, u.buffer...)
}

// send begins to send the buffer as the next part.
func (u *upload) send() error {
	s, object := u.store, u.store.config.Prefix+u.key
	if u.id == "" {
		err := s.try(u.ctx, "beginning", u.key, func(ctx context.Context) (err error) {
			u.id, err = s.api.begin(ctx, object)
			return err
		})
		if err != nil {
			return err
		}
	}
	if u.sent++; u.sent > maxParts {
		return fmt.Errorf("writing %s%s: %w", s, u.key, ErrTooLarge)
	}
	content, number := u.buffer, u.sent
	u.sending.Go(func() error {
		attempts := 0
		return s.try(u.ctx, fmt.Sprintf("writing part %d of", number), u.key, func(ctx context.Context) error {
			attempts++
			tag, err := s.api.putPart(ctx, u.multipart(), number, content)
			if err != nil {
				return err
			}
			if attempts == 1 { // the transport may still read the body of a failed attempt
				s.buffers.Put(new(content[:0]))
			}
			u.mu.Lock()
			defer u.mu.Unlock()
			u.parts = append(u.parts, part{number: number, tag: tag})
			return nil
		})
	})
	u.buffer = nil
	return u.ctx.Err()
}

func (u *upload) complete(ctx context.Context) error {
	s := u.store
	slices.SortFunc(u.parts, func(a, b part) int { return a.number - b.number })
	// Amazon may take several minutes to join the parts.
	return s.tryFor(ctx, 8*s.config.Patience, "completing", u.key, func(ctx context.Context) error {
		if err := s.api.complete(ctx, u.multipart(), u.parts); err != nil {
			return err
		}
		return s.confirm(ctx, u.key, u.size)
	})
}

// AbortUploads deletes the parts of unfinished uploads that the caller chooses by the rest of their keys after a prefix,
// and counts the uploads.
func (s *Store) AbortUploads(ctx context.Context, prefix string, chosen func(rest string) bool) (aborted int, err error) {
	err = s.try(ctx, "aborting unfinished uploads in", prefix, func(ctx context.Context) error {
		uploads, err := s.api.unfinished(ctx, s.config.Prefix+prefix)
		if err != nil {
			return err
		}
		for _, one := range uploads {
			if rest, under := strings.CutPrefix(one.key, s.config.Prefix+prefix); !under || !chosen(rest) {
				continue
			}
			if err := s.api.abort(ctx, one); err != nil {
				return err
			}
			aborted++
		}
		return nil
	})
	return aborted, err
}
