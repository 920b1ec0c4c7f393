package store

import (
	"context"
	"time"
)

// LockedUntil returns the end of the retention of an object, which may have passed. It is zero if the object has none, or
// the store has no locks. A legal hold has no end, and does not count. On S3, the caller needs s3:GetObjectRetention.
// Azure reports the immutability of a version, but not that of a whole container.
func (s *Store) LockedUntil(ctx context.Context, key string) (until time.Time, err error) {
	err = s.try(ctx, "reading the lock of", key, func(ctx context.Context) (err error) {
		until, err = s.api.lockedUntil(ctx, s.config.Prefix+key)
		return err
	})
	return until, err
}
