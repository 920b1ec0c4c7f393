package store

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// ErrArchived is the error of reading an object that the store has moved to an archive.
var ErrArchived = errors.New("it is in an archive storage class or tier: bring it back with the store's tools, which can take hours")

// Access is what a listing says of whether an object can be read at once. Google's classes all can.
type Access int

// The values of Access.
const (
	Ready Access = iota
	// Uncertain is for the temporary copy of an archived object, and for an object that may be archived without showing
	// it.
	Uncertain
	Archived
)

// leastTieredAge is the age from which Amazon's Intelligent-Tiering can archive an object, which keeps its class.
const leastTieredAge = 90 * 24 * time.Hour

// accessInS3 knows the classes of Amazon, and those that compatible stores call archive. Google has a class of that
// name too.
func accessInS3(info minio.ObjectInfo, endpoint string, now time.Time) Access {
	class := strings.ToUpper(info.StorageClass)
	archive := class == "GLACIER" || strings.Contains(class, "ARCHIVE") && !strings.Contains(endpoint, ".googleapis.com")
	switch {
	case archive && (info.Restore == nil || info.Restore.OngoingRestore):
		return Archived
	case archive, class == "INTELLIGENT_TIERING" && now.Sub(info.LastModified) >= leastTieredAge:
		return Uncertain
	}
	return Ready
}

// IsArchived tries to read an object, which only tells for certain.
func (s *Store) IsArchived(ctx context.Context, key string) (bool, error) {
	_, err := s.Get(ctx, key, 1)
	if errors.Is(err, ErrArchived) {
		return true, nil
	}
	return false, err
}
