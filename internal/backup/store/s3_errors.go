package store

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
)

var (
	// lockCodes are those of Cloudflare R2 and Google Cloud Storage. Amazon and MinIO use general codes for a lock.
	lockCodes   = []string{"ObjectLockedByBucketPolicy", "ObjectLocked", "RetentionPolicyNotMet", "ObjectUnderActiveHold"}
	regionCodes = []string{"PermanentRedirect", "IllegalLocationConstraintException", "AuthorizationHeaderMalformed", "InvalidRegion"}

	errNoVersions = errors.New("the store does not list versions as S3 does")
)

// lacksVersions reports whether the error of a listing of versions means errNoVersions. Google Cloud Storage answers 200 in
// a format of its own, for which minio-go has no typed error.
func lacksVersions(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	_, foreign := errors.AsType[xml.UnmarshalError](err)
	return foreign || strings.HasPrefix(err.Error(), "unrecognized option:") || unsupported(answer)
}

func unsupported(answer minio.ErrorResponse) bool {
	return answer.Code == "NotImplemented" || answer.StatusCode == http.StatusNotImplemented || answer.StatusCode == http.StatusMethodNotAllowed
}

func (*s3) lasting(err error) error {
	answer, is := errors.AsType[minio.ErrorResponse](err)
	message := strings.ToLower(answer.Message)
	switch {
	case !is, answer.Code == "BadDigest", answer.Code == "IncompleteBody", answer.Code == "RequestTimeout", answer.Code == "ExpiredToken":
		return nil
	case answer.Code == "NoSuchKey":
		return ErrNotFound
	case answer.Code == "InvalidObjectState":
		return ErrArchived
	case answer.Code == "RequestTimeTooSkewed":
		return fmt.Errorf("%w (set the clock of this machine)", err)
	case slices.Contains(lockCodes, answer.Code), strings.Contains(message, "worm protected"), strings.Contains(message, "protected by object lock"):
		return ErrLocked
	case slices.Contains(regionCodes, answer.Code):
		return fmt.Errorf("%w (set the bucket's region with --region or backup.store.region, and an endpoint of that region)", err)
	case answer.StatusCode == http.StatusForbidden:
		return fmt.Errorf("%w (%w)", err, ErrDenied)
	case lastingStatus(answer.StatusCode):
		return err
	}
	return nil
}

// noLockCodes say that an object has no retention, its bucket no object lock, or the store no such request.
var noLockCodes = []string{"NoSuchObjectLockConfiguration", "ObjectLockConfigurationNotFoundError", "InvalidRequest", "InvalidArgument"}

func lacksLock(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	return unsupported(answer) || slices.Contains(noLockCodes, answer.Code)
}

func ended(err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	return answer.Code == "NoSuchUpload"
}
