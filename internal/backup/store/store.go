// Package store reads and writes objects in S3, Azure Blob Storage or Google Cloud Storage. Every call repeats what may be
// a passing fault, and every write is confirmed by a listing, because a gateway can answer 200 without storing anything.
package store

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// Config says where the objects are.
type Config struct {
	// Provider is S3, Azure or Google; empty means S3. Only S3 has a Region, styles of addresses, IPv4Only and a KMSKey.
	Provider string
	// Account is Azure's storage account, of which the Bucket is a container.
	Account string
	// Endpoint is a URL; empty means the provider's public cloud. Without a Region, the store is asked for it, Amazon first in
	// AWS_REGION.
	Endpoint, Region string
	// Prefix is a folder of the Bucket; all keys of this package are relative to it.
	Bucket, Prefix string
	// PathStyle puts the bucket into the path of requests, also where the store is known to take host names. VirtualHostedStyle
	// puts it into the host name. With neither, the endpoint decides.
	PathStyle, VirtualHostedStyle bool
	// IPv4Only avoids Amazon's dual-stack hosts, which are used without an Endpoint.
	IPv4Only bool
	// CA has further certificate authorities as PEM. KMSKey turns on SSE-KMS with this key.
	CA, KMSKey  string
	Credentials Credentials
	// PartSize is the least size of the parts of an upload in bytes; 0 means DefaultPartSize.
	PartSize int64
	// Patience is how long a call is repeated. One attempt may take half of it. 0 means four minutes, because Qdrant ends
	// a snapshot that nobody has read for five.
	Patience time.Duration
	// Log, if set, receives the first failure of each call that is repeated.
	Log *slog.Logger
}

// The errors that callers tell apart.
var (
	ErrNotFound = errors.New("the object does not exist")
	ErrDenied   = errors.New("check the credentials and their policy")
	ErrLocked   = errors.New("object lock protects it")
	ErrTooLarge = fmt.Errorf("it has more than %d parts; raise --part-size (backup.partSize)", maxParts)
)

// CallError is the error of a call to the store.
type CallError struct{ error }

func (e CallError) Unwrap() error { return e.error }

// Store is a folder of a bucket.
type Store struct {
	config Config
	api    api
	clock  *clock
	// buffers are for the parts of all uploads, because an incremental backup has one upload after another.
	buffers sync.Pool
}

// New returns a store without calling it.
func New(c Config) (*Store, error) {
	c.PartSize, c.Patience = cmp.Or(c.PartSize, DefaultPartSize), cmp.Or(c.Patience, 4*time.Minute)
	if c.Prefix = strings.Trim(c.Prefix, "/"); c.Prefix != "" {
		c.Prefix += "/"
	}
	if c.PartSize < MinPartSize {
		return nil, fmt.Errorf("parts of %d bytes are too small: S3 needs 5 MiB", c.PartSize)
	}
	transport, err := newTransport(c.CA)
	if err != nil {
		return nil, err
	}
	s := &Store{config: c, clock: &clock{next: transport}}
	if s.api, err = newAPI(c, s.clock); err != nil {
		return nil, err
	}
	return s, nil
}

func newTransport(authorities string) (*http.Transport, error) {
	transport, err := minio.DefaultTransport(true)
	if err != nil || authorities == "" {
		return transport, err
	}
	roots, err := x509.SystemCertPool() // for the service that hands out cloud credentials
	if err != nil || !roots.AppendCertsFromPEM([]byte(authorities)) {
		return nil, errors.Join(errors.New("reading the authorities of the store: the text has no certificate"), err)
	}
	transport.TLSClientConfig.RootCAs = roots
	return transport, nil
}

func (s *Store) String() string { return s.api.String() + "/" + s.config.Prefix }

// Close closes the idle connections.
func (s *Store) Close() { s.clock.next.CloseIdleConnections() }

// Skew returns how far the clock of this machine was ahead of the store's at the last answer, to about a second.
func (s *Store) Skew() time.Duration { return time.Duration(s.clock.skew.Load()) }

// clock is a transport that reads the time of the store from its answers.
type clock struct {
	next *http.Transport
	skew atomic.Int64
}

func (c *clock) now() time.Time { return time.Now().Add(-time.Duration(c.skew.Load())) }

func (c *clock) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(request)
	if err == nil {
		if date, err := http.ParseTime(response.Header.Get("Date")); err == nil {
			c.skew.Store(int64(time.Since(date).Round(time.Second)))
		}
	}
	return response, err
}

// try repeats a call until it works, fails for a lasting reason, or the patience is over.
func (s *Store) try(ctx context.Context, act, key string, call func(context.Context) error) error {
	return s.tryFor(ctx, s.config.Patience, act, key, call)
}

func (s *Store) tryFor(ctx context.Context, patience time.Duration, act, key string, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var last error
	quiet := s.config.Log == nil
	err := wait.Until(ctx, "the store", wait.Options{Every: patience / 120, Attempt: patience / 2}, func(attempt context.Context) error {
		err := s.api.attempt(attempt, call)
		if last = s.lasting(err); last != nil {
			return wait.Permanent(last)
		}
		if err != nil && ctx.Err() == nil && !quiet {
			quiet = true
			s.config.Log.Warn(fmt.Sprintf("%s %s%s: %v; trying again", act, s, key, err), logfield.Error(err))
		}
		return err
	})
	if err = cmp.Or(last, err); err != nil {
		return CallError{fmt.Errorf("%s %s%s: %w", act, s, key, err)}
	}
	return nil
}

// lasting returns the error with its remedy if a repeat cannot help, otherwise nil.
func (s *Store) lasting(err error) error {
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	refused := errors.Is(err, ErrDenied) || errors.Is(err, ErrLocked)
	if untrusted || refused || errors.Is(err, errNoVersions) {
		return err
	}
	return s.api.lasting(err)
}

// Object is an entry of a listing.
type Object struct {
	Key     string
	Size    int64
	Access  Access
	version version
	// checksum is the MD5 in base64, where the store lists it.
	checksum string
}

// List returns all objects whose keys begin with a prefix, in order.
func (s *Store) List(ctx context.Context, prefix string) ([]Object, error) {
	return s.list(ctx, prefix, liveObjects)
}

// Folders returns the names of the folders in a folder, whose name ends with a slash.
func (s *Store) Folders(ctx context.Context, folder string) ([]string, error) {
	objects, err := s.list(ctx, folder, oneLevel)
	var names []string
	for _, object := range objects {
		if name, is := strings.CutSuffix(strings.TrimPrefix(object.Key, folder), "/"); is {
			names = append(names, name)
		}
	}
	return names, err
}

func (s *Store) list(ctx context.Context, prefix string, kind listing) (objects []Object, err error) {
	err = s.try(ctx, "listing", prefix, func(ctx context.Context) (err error) {
		objects, err = s.api.list(ctx, s.config.Prefix+prefix, kind)
		return err
	})
	for i := range objects {
		objects[i].Key = strings.TrimPrefix(objects[i].Key, s.config.Prefix)
	}
	return objects, err
}

// Versions is like List, but in a bucket with versions it also returns objects that were replaced or deleted. What the
// soft delete of Azure or Google keeps is not among them: it cannot be deleted, and expires by itself.
func (s *Store) Versions(ctx context.Context, prefix string) ([]Object, error) {
	objects, err := s.list(ctx, prefix, allVersions)
	if errors.Is(err, errNoVersions) {
		objects, err = s.List(ctx, prefix)
	}
	return objects, err
}

// Delete deletes every version of the objects whose keys begin with a prefix. It returns ErrLocked for a version under
// object lock. A delete without a version would hide such an object, and never free its space.
func (s *Store) Delete(ctx context.Context, prefix string) error {
	objects, err := s.Versions(ctx, prefix)
	if err != nil {
		return err
	}
	for _, object := range objects {
		err := s.try(ctx, "deleting", object.Key, func(ctx context.Context) error {
			return s.api.remove(ctx, s.config.Prefix+object.Key, object.version)
		})
		if err != nil && !errors.Is(err, ErrNotFound) { // the answer of Azure and Google to a repeated delete
			return err
		}
	}
	return nil
}
