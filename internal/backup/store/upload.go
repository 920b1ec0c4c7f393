package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // the checksum that every store knows, and that object lock requires
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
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
		size := int64(len(content))
		if _, err := s.client.Load().PutObject(ctx, s.config.Bucket, s.config.Prefix+key, bytes.NewReader(content), size, checksum(content), "", s.options); err != nil {
			return err
		}
		return s.confirm(ctx, key, size)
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

func checksum(content []byte) string {
	sum := md5.Sum(content) //nolint:gosec // see the import
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Upload stores what produce writes, and returns its size. If produce fails, there is no object. It needs the memory of
// four parts, and repeats a part from there.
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
	u := &upload{store: s, key: key}
	u.buffers.New = func() any { return new(make([]byte, s.partSize(most))) }
	u.buffer = u.buffers.Get().(*[]byte)
	u.sending, u.ctx = errgroup.WithContext(ctx)
	u.sending.SetLimit(inFlight)
	err := produce(u)
	if err == nil && u.id == "" {
		return u.size, s.Put(ctx, key, (*u.buffer)[:u.filled])
	}
	if err == nil && u.filled > 0 {
		err = u.send()
	}
	if err = cmp.Or(u.sending.Wait(), err); err == nil {
		err = u.complete(ctx)
	}
	if err != nil && u.id != "" {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_ = s.client.Load().AbortMultipartUpload(ctx, s.config.Bucket, s.config.Prefix+key, u.id) // or else AbortUploads will
	}
	return u.size, err
}

// upload cuts a stream into parts.
type upload struct {
	store   *Store
	key, id string
	ctx     context.Context // ends with the first part that fails
	sending *errgroup.Group

	buffers      sync.Pool
	buffer       *[]byte
	filled, sent int
	size         int64

	mu    sync.Mutex
	parts []minio.CompletePart
}

func (u *upload) Write(p []byte) (written int, err error) {
	for written < len(p) && err == nil {
		n := copy((*u.buffer)[u.filled:], p[written:])
		written, u.filled, u.size = written+n, u.filled+n, u.size+int64(n)
		if u.filled == len(*u.buffer) {
			err = u.send()
		}
	}
	return written, err
}

// send begins to send the buffer as the next part.
func (u *upload) send() error {
	s, object := u.store, u.store.config.Prefix+u.key
	if u.id == "" {
		err := s.try(u.ctx, "beginning", u.key, func(ctx context.Context) (err error) {
			u.id, err = s.client.Load().NewMultipartUpload(ctx, s.config.Bucket, object, s.options)
			return err
		})
		if err != nil {
			return err
		}
	}
	if u.sent++; u.sent > maxParts {
		return fmt.Errorf("writing %s%s: %w", s, u.key, ErrTooLarge)
	}
	buffer, content, number := u.buffer, (*u.buffer)[:u.filled], u.sent
	u.sending.Go(func() error {
		options, attempts := minio.PutObjectPartOptions{Md5Base64: checksum(content), DisableContentSha256: true}, 0
		return s.try(u.ctx, fmt.Sprintf("writing part %d of", number), u.key, func(ctx context.Context) error {
			attempts++
			part, err := s.client.Load().PutObjectPart(ctx, s.config.Bucket, object, u.id, number, bytes.NewReader(content), int64(len(content)), options)
			if err != nil {
				return err
			}
			if attempts == 1 { // the transport may still read the body of a failed attempt
				u.buffers.Put(buffer)
			}
			u.mu.Lock()
			defer u.mu.Unlock()
			u.parts = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag})
			return nil
		})
	})
	u.buffer, u.filled = u.buffers.Get().(*[]byte), 0
	return u.ctx.Err()
}

func (u *upload) complete(ctx context.Context) error {
	s := u.store
	slices.SortFunc(u.parts, func(a, b minio.CompletePart) int { return a.PartNumber - b.PartNumber })
	// Amazon may take several minutes to join the parts.
	return s.tryFor(ctx, 8*s.config.Patience, "completing", u.key, func(ctx context.Context) error {
		_, err := s.client.Load().CompleteMultipartUpload(ctx, s.config.Bucket, s.config.Prefix+u.key, u.id, u.parts, minio.PutObjectOptions{})
		if err != nil && !ended(err) { // an earlier attempt may have worked, and lost its answer
			return err
		}
		return s.confirm(ctx, u.key, u.size)
	})
}

func ended(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	return answer.Code == "NoSuchUpload"
}

// AbortUploads deletes the parts of unfinished uploads that the caller chooses by the rest of their keys after a prefix,
// and counts the uploads.
func (s *Store) AbortUploads(ctx context.Context, prefix string, chosen func(rest string) bool) (aborted int, err error) {
	err = s.try(ctx, "aborting unfinished uploads in", prefix, func(ctx context.Context) error {
		// The whole bucket, because MinIO takes a prefix for the name of one object.
		for one := range s.client.Load().ListIncompleteUploads(ctx, s.config.Bucket, "", true) {
			if one.Err != nil {
				return one.Err
			}
			if rest, under := strings.CutPrefix(one.Key, s.config.Prefix+prefix); !under || !chosen(rest) {
				continue
			}
			if err := s.client.Load().AbortMultipartUpload(ctx, s.config.Bucket, one.Key, one.UploadID); err != nil && !ended(err) {
				return err
			}
			aborted++
		}
		return ctx.Err()
	})
	return aborted, err
}
