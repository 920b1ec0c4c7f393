package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// The values of Config.Provider.
const (
	S3     = "s3"
	Azure  = "azure"
	Google = "gcs"
)

// api has the requests of one kind of store. Its keys are those in the bucket. It repeats nothing: Store does.
type api interface {
	// String returns the URL of the bucket, for messages.
	fmt.Stringer
	// attempt runs a call that makes the requests below.
	attempt(ctx context.Context, call func(context.Context) error) error
	// lasting returns the error of an attempt with its remedy if a repeat cannot help, otherwise nil.
	lasting(err error) error

	list(ctx context.Context, prefix string, kind listing) ([]Object, error)
	open(ctx context.Context, key string, offset int64) (io.ReadCloser, error)
	put(ctx context.Context, key string, content []byte) error
	// remove deletes an entry of a listing of versions. It must not hide one that is locked.
	remove(ctx context.Context, key string, v version) error
	lockedUntil(ctx context.Context, key string) (time.Time, error)

	begin(ctx context.Context, key string) (id string, err error)
	putPart(ctx context.Context, m multipart, number int, content []byte) (tag string, err error)
	// complete also succeeds if an earlier attempt may have worked and lost its answer. Store confirms the result.
	complete(ctx context.Context, m multipart, parts []part) error
	abort(ctx context.Context, m multipart) error
	// unfinished returns at least the uploads under a prefix.
	unfinished(ctx context.Context, prefix string) ([]multipart, error)
}

// listing says what a listing has.
type listing int

const (
	liveObjects listing = iota
	// oneLevel has each folder as a key that ends with a slash, and not what is in it.
	oneLevel
	allVersions
)

// version is what remove must know of an object. Only Azure needs more than the id.
type version struct {
	id              string
	current, locked bool
}

// multipart is an upload in parts.
type multipart struct{ key, id string }

// part is a stored part, with the tag by which the store knows it.
type part struct {
	number int
	tag    string
}

func newAPI(c Config, transport *clock) (api, error) {
	switch {
	case c.Account != "" && c.Provider != Azure:
		return nil, errors.New("only Azure has storage accounts: set --provider=azure, or remove --account")
	case c.Provider == "", c.Provider == S3:
		return newS3(c, c.Credentials.provider(), transport)
	case c.KMSKey != "":
		return nil, errors.New("--kms-key works only with S3: remove it, and make the key the default of the bucket or storage account")
	case c.Provider == Azure:
		return newAzure(c, transport)
	case c.Provider == Google:
		return newGoogle(c, transport)
	}
	return nil, fmt.Errorf("the provider %q is unknown: set --provider to %s, %s or %s", c.Provider, S3, Azure, Google)
}

// lastingStatus reports whether a store would answer a repeated request with the same status.
func lastingStatus(status int) bool {
	busy := status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
	return status == http.StatusNotImplemented || status/100 == 4 && !busy
}

// holds reports whether the store lists an object with this content. Azure and Google can refuse to replace an object, also
// when a write is repeated because its answer was lost.
func holds(ctx context.Context, a api, key string, content []byte) bool {
	objects, err := a.list(ctx, key, liveObjects)
	sum := checksum(content)
	return err == nil && slices.ContainsFunc(objects, func(o Object) bool { return o.Key == key && o.checksum == sum })
}

// orZero reads an optional field of an answer.
func orZero[T any](field *T) (value T) {
	if field != nil {
		value = *field
	}
	return value
}
