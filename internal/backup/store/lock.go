package store

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
)

// LockedUntil returns the end of the retention of an object, which may have passed. It is zero if the object has none, or
// the store has no locks. A legal hold has no end, and does not count. On S3, the caller needs s3:GetObjectRetention.
func (s *Store) LockedUntil(ctx context.Context, key string) (until time.Time, err error) {
	err = s.try(ctx, "reading the lock of", key, func(ctx context.Context) error {
		_, end, err := s.client.Load().GetObjectRetention(ctx, s.config.Bucket, s.config.Prefix+key, "")
		if lacksLock(err) {
			return nil
		}
		if end != nil {
			until = *end
		}
		return err
	})
	return until, err
}

// noLockCodes say that an object has no retention, its bucket no object lock, or the store no such request.
var noLockCodes = []string{"NoSuchObjectLockConfiguration", "ObjectLockConfigurationNotFoundError", "InvalidRequest", "InvalidArgument", "NotImplemented"}

func lacksLock(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	unsupported := answer.StatusCode == http.StatusNotImplemented || answer.StatusCode == http.StatusMethodNotAllowed
	return unsupported || slices.Contains(noLockCodes, answer.Code)
}
