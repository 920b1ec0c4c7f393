package store

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

// s3 is the API of Amazon S3, and of the stores that are compatible with it.
type s3 struct {
	config      Config
	credentials *credentials.Credentials
	transport   http.RoundTripper
	client      atomic.Pointer[client]
	options     minio.PutObjectOptions
}

func newS3(c Config, caller *credentials.Credentials, transport http.RoundTripper) (s *s3, err error) {
	// The store checks Content-MD5, so a second hash of each body would only cost time.
	s = &s3{config: c, credentials: caller, transport: transport, options: minio.PutObjectOptions{DisableContentSha256: true}}
	if c.KMSKey != "" {
		if s.options.ServerSideEncryption, err = encrypt.NewSSEKMS(c.KMSKey, nil); err != nil {
			return nil, fmt.Errorf("using KMS key %s: %w", c.KMSKey, err)
		}
	}
	if err := s.connect(c.firstRegion()); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *s3) String() string { return "s3://" + s.config.Bucket }

func (s *s3) attempt(ctx context.Context, call func(context.Context) error) error {
	used := s.client.Load()
	err := call(ctx)
	if s.followRegion(used, err) {
		return call(ctx)
	}
	return err
}

func (s *s3) list(ctx context.Context, prefix string, kind listing) ([]Object, error) {
	options := minio.ListObjectsOptions{Prefix: prefix, Recursive: kind != oneLevel, WithVersions: kind == allVersions, WithRestoreStatus: kind == liveObjects}
	var objects []Object
	for info := range s.client.Load().ListObjectsIter(ctx, s.config.Bucket, options) {
		if info.Err != nil && options.WithVersions && lacksVersions(info.Err) {
			return nil, errNoVersions
		}
		if info.Err != nil {
			return nil, info.Err
		}
		access := accessInS3(info, s.config.Endpoint, time.Now())
		objects = append(objects, Object{Key: info.Key, Size: info.Size, Access: access, version: version{id: info.VersionID}})
	}
	return objects, ctx.Err() // the iterator ends silently with its context
}

func (s *s3) open(ctx context.Context, key string, offset int64) (io.ReadCloser, error) {
	var options minio.GetObjectOptions
	if offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	body, _, _, err := s.client.Load().GetObject(ctx, s.config.Bucket, key, options)
	return body, err
}

func (s *s3) put(ctx context.Context, key string, content []byte) error {
	_, err := s.client.Load().PutObject(ctx, s.config.Bucket, key, bytes.NewReader(content), int64(len(content)), checksum(content), "", s.options)
	return err
}

func (s *s3) remove(ctx context.Context, key string, v version) error {
	return s.client.Load().RemoveObject(ctx, s.config.Bucket, key, minio.RemoveObjectOptions{VersionID: v.id})
}

func (s *s3) lockedUntil(ctx context.Context, key string) (time.Time, error) {
	_, until, err := s.client.Load().GetObjectRetention(ctx, s.config.Bucket, key, "")
	if lacksLock(err) {
		return time.Time{}, nil
	}
	return orZero(until), err
}

func (s *s3) begin(ctx context.Context, key string) (string, error) {
	return s.client.Load().NewMultipartUpload(ctx, s.config.Bucket, key, s.options)
}

func (s *s3) putPart(ctx context.Context, m multipart, number int, content []byte) (string, error) {
	options := minio.PutObjectPartOptions{Md5Base64: checksum(content), DisableContentSha256: true}
	stored, err := s.client.Load().PutObjectPart(ctx, s.config.Bucket, m.key, m.id, number, bytes.NewReader(content), int64(len(content)), options)
	return stored.ETag, err
}

func (s *s3) complete(ctx context.Context, m multipart, parts []part) error {
	var list []minio.CompletePart
	for _, p := range parts {
		list = append(list, minio.CompletePart{PartNumber: p.number, ETag: p.tag})
	}
	_, err := s.client.Load().CompleteMultipartUpload(ctx, s.config.Bucket, m.key, m.id, list, minio.PutObjectOptions{})
	if ended(err) {
		return nil
	}
	return err
}

func (s *s3) abort(ctx context.Context, m multipart) error {
	err := s.client.Load().AbortMultipartUpload(ctx, s.config.Bucket, m.key, m.id)
	if ended(err) {
		return nil
	}
	return err
}

// unfinished lists the whole bucket, because MinIO takes a prefix for the name of one object.
func (s *s3) unfinished(ctx context.Context, _ string) ([]multipart, error) {
	var uploads []multipart
	for one := range s.client.Load().ListIncompleteUploads(ctx, s.config.Bucket, "", true) {
		if one.Err != nil {
			return nil, one.Err
		}
		uploads = append(uploads, multipart{key: one.Key, id: one.UploadID})
	}
	return uploads, ctx.Err()
}
