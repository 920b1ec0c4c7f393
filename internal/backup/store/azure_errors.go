package store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
)

var immutableCodes = []bloberror.Code{bloberror.BlobImmutableDueToPolicy, "BlobImmutableDueToLegalHold"}

// azureError is an answer of Blob Storage.
type azureError struct {
	status int
	code   bloberror.Code
}

func (e azureError) Error() string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", e.status, e.code))
}

func (*azure) attempt(ctx context.Context, call func(context.Context) error) error {
	return shorten(call(ctx))
}

// shorten replaces the errors of Microsoft's library, whose many lines fit neither a log nor an Event.
func shorten(err error) error {
	if answer, is := errors.AsType[*azcore.ResponseError](err); is {
		return azureError{status: answer.StatusCode, code: bloberror.Code(answer.ErrorCode)}
	}
	failure, is := errors.AsType[*azidentity.AuthenticationFailedError](err)
	if !is {
		return err
	}
	words := slices.DeleteFunc(strings.Fields(failure.Error()), func(word string) bool { return strings.HasPrefix(word, "---") })
	line := strings.Join(words, " ")
	if failure.RawResponse != nil && lastingStatus(failure.RawResponse.StatusCode) {
		return fmt.Errorf("%s (%w)", line, ErrDenied)
	}
	return errors.New(line)
}

func (*azure) lasting(err error) error {
	answer, is := errors.AsType[azureError](err)
	switch {
	case !is, answer.code == bloberror.MD5Mismatch:
		return nil
	case answer.code == bloberror.BlobNotFound:
		return ErrNotFound
	case answer.code == bloberror.BlobArchived, answer.code == bloberror.BlobBeingRehydrated:
		return ErrArchived
	case answer.code == bloberror.ContainerNotFound:
		return fmt.Errorf("%w (create the container, or correct --bucket or backup.store.bucket)", err)
	case slices.Contains(immutableCodes, answer.code):
		return ErrLocked
	case answer.code == bloberror.AuthenticationFailed: // also the answer to a request that seems 15 minutes old
		return fmt.Errorf("%w (%w, and the clock of this machine)", err, ErrDenied)
	case answer.status == http.StatusUnauthorized, answer.status == http.StatusForbidden, answer.code == bloberror.InvalidAuthenticationInfo:
		return fmt.Errorf("%w (%w)", err, ErrDenied)
	case lastingStatus(answer.status):
		return err
	}
	return nil
}
