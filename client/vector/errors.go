package vector

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/client/vector/internal/retry"
)

// What errors.Is finds in the errors of this package, whichever call they come from.
var (
	// ErrNotFound means that the collection, alias, snapshot or shard key does not exist.
	ErrNotFound = errors.New("not found")
	// ErrNoDocument means that there is no document with the id that One, a query or a change names. Other calls omit ids
	// that do not exist.
	ErrNoDocument = errors.New("there is no such document")
	// ErrExists means that the name already exists.
	ErrExists = errors.New("already exists")
	// ErrUnauthorized means that the API key is missing, wrong, or does not allow the call.
	ErrUnauthorized = errors.New("unauthorized")
	// ErrInvalid means that the server or this package refuses the request. The same request will fail again.
	ErrInvalid = errors.New("invalid request")
	// ErrRateLimited means that there are more calls than the strict mode of the collection allows.
	ErrRateLimited = errors.New("rate limited")
	// ErrNoRoom means that a server takes no more data, because its disk is full or it has reached a limit on its disk
	// or memory. The same request succeeds once there is room again. Deleting documents makes room.
	ErrNoRoom = errors.New("no room for more data")
	// ErrUnavailable means that no peer could be reached, that the peer stopped during the call, or that no replica
	// of the shard answers.
	ErrUnavailable = errors.New("unavailable")
	// ErrClosed means that the DB is closed.
	ErrClosed = errors.New("the connection is closed")
)

// Error is the error of a failed call. errors.Is matches it with the sentinel errors of this package, with
// context.DeadlineExceeded after a timeout, and with context.Canceled if the caller canceled the context. status.Code
// and errors.As work too.
type Error struct {
	// Act is the action that failed, such as "searching collection words".
	Act string
	// Code is the gRPC status code.
	Code codes.Code
	// Message is the message of the server, or of gRPC if no server answered.
	Message string
	// Attempts is the number of attempts, at least 1.
	Attempts int
	// RetryAfter is the delay that the server asks for; 0 if it asks for none.
	RetryAfter time.Duration
	// RequestID is the id that the call sent for the audit log of the server; "" if none.
	RequestID string

	full bool // a server has no room left
	err  error
}

func (e *Error) Error() string {
	var notes []string
	if e.Attempts > 1 {
		notes = append(notes, fmt.Sprintf("%d attempts", e.Attempts))
	}
	if e.RequestID != "" {
		notes = append(notes, "request "+e.RequestID)
	}
	if len(notes) == 0 {
		return fmt.Sprintf("%s: %s", e.Act, e.Message)
	}
	return fmt.Sprintf("%s: %s (%s)", e.Act, e.Message, strings.Join(notes, ", "))
}

// Unwrap returns the error of the last attempt.
func (e *Error) Unwrap() error { return e.err }

// GRPCStatus returns the status, for status.Code and status.FromError.
func (e *Error) GRPCStatus() *status.Status { return status.New(e.Code, e.Error()) }

// Is matches the sentinel errors by the code.
func (e *Error) Is(target error) bool {
	switch target {
	case ErrNotFound:
		return e.Code == codes.NotFound && !e.noPoint()
	case ErrNoDocument:
		return e.noPoint()
	case ErrExists:
		// The server says bad request where it means this (lib/storage/src/content_manager/toc/create_collection.rs).
		return e.Code == codes.AlreadyExists || e.Code == codes.InvalidArgument && strings.Contains(e.Message, "already exists")
	case ErrUnauthorized:
		return e.Code == codes.Unauthenticated || e.Code == codes.PermissionDenied
	case ErrNoRoom:
		return e.full
	case ErrInvalid:
		// What else is exhausted without a time to come back is the size of a message.
		return !e.full && (e.Code == codes.InvalidArgument || e.Code == codes.OutOfRange || e.Code == codes.ResourceExhausted && e.RetryAfter == 0)
	case ErrRateLimited:
		return e.Code == codes.ResourceExhausted && e.RetryAfter > 0
	case ErrUnavailable:
		// A server that stops resets its streams, which is Canceled too, although the caller has not cancelled
		// anything.
		return e.Code == codes.Unavailable || retry.Away(e.Code, e.Message) || e.Code == codes.Canceled && !errors.Is(e.err, context.Canceled)
	case context.DeadlineExceeded:
		return e.Code == codes.DeadlineExceeded
	default:
		return false
	}
}

// noPoint reports whether a query named the id of a point that does not exist (PointNotFound,
// lib/collection/src/operations/types.rs).
func (e *Error) noPoint() bool {
	return e.Code == codes.NotFound && strings.Contains(e.Message, "No point with id")
}

// SchemaError is returned for a collection that does not fit the schema of the documents.
type SchemaError struct {
	Collection string
	// Differences describes each difference, such as "vector text: 768 dimensions instead of 384".
	Differences []string
}

func (e *SchemaError) Error() string {
	return fmt.Sprintf("collection %s has another schema: %s", e.Collection, strings.Join(e.Differences, "; "))
}

// Is makes a SchemaError an ErrInvalid.
func (e *SchemaError) Is(target error) bool { return target == ErrInvalid }

// DocumentError is returned for a document that cannot be stored, or a point that does not fit into a document.
type DocumentError struct {
	// Position is the index of the document in the call or sequence, starting at 0; -1 if there is none.
	Position int
	// ID is the id of the document. If NoID is true, the id itself could not be read and ID is the zero ID.
	ID   ID
	NoID bool
	// Field is the name of the payload field or vector; "" if the error is about the whole document.
	Field string
	// Reason describes the problem, such as "99 dimensions instead of 100".
	Reason string
}

func (e *DocumentError) Error() string {
	where := "document"
	switch {
	case e.Position >= 0 && e.NoID:
		where = fmt.Sprintf("document %d", e.Position)
	case e.Position >= 0:
		where = fmt.Sprintf("document %d (id %s)", e.Position, e.ID)
	case !e.NoID:
		where = fmt.Sprintf("document with id %s", e.ID)
	}
	if e.Field != "" {
		where += ": " + e.Field
	}
	return where + ": " + e.Reason
}

// Is makes a DocumentError an ErrInvalid.
func (e *DocumentError) Is(target error) bool { return target == ErrInvalid }

// TakenError is returned for a tenant's write to ids that documents of other tenants have.
type TakenError struct {
	// IDs are those that were not written.
	IDs []ID
}

func (e *TakenError) Error() string {
	return nameIDs(e.IDs) + ": not written, because another tenant has a document with that id; derive ids from the tenant, with NameID"
}

// Is makes a TakenError an ErrExists and an ErrInvalid.
func (e *TakenError) Is(target error) bool { return target == ErrExists || target == ErrInvalid }

// nameIDs names the first of some ids in a message.
func nameIDs(ids []ID) string {
	const most = 10
	names := make([]string, min(most, len(ids)))
	for i := range names {
		names[i] = ids[i].String()
	}
	switch text := strings.Join(names, ", "); {
	case len(ids) == 1:
		return "id " + text
	case len(ids) > most:
		return fmt.Sprintf("ids %s and %d more", text, len(ids)-most)
	default:
		return "ids " + text
	}
}

// PointError is the error of a single point.
type PointError struct {
	ID  ID
	Err error
}

// PartialError is returned for a call that succeeded in part.
type PartialError struct {
	// Acknowledged is the number of documents of the call that the server acknowledged.
	Acknowledged int
	// Failed lists the other documents.
	Failed []PointError
}

func (e *PartialError) Error() string {
	text := fmt.Sprintf("%d documents are stored, %d are not", e.Acknowledged, len(e.Failed))
	if len(e.Failed) > 0 {
		text += fmt.Sprintf("; the first, id %s: %v", e.Failed[0].ID, e.Failed[0].Err)
	}
	return text
}

// Unwrap returns the errors of the points, without repetitions.
func (e *PartialError) Unwrap() []error {
	var errs []error
	for _, failed := range e.Failed {
		if len(errs) == 0 || !errors.Is(errs[len(errs)-1], failed.Err) { // points of one batch share one error
			errs = append(errs, failed.Err)
		}
	}
	return errs
}

// callError adds what is known about a call to its error.
type callError struct {
	requestID string // "" if none
	attempts  int
	canceled  bool // the caller's context is
	err       error
}

func (e *callError) Error() string {
	if e.requestID == "" {
		return e.err.Error()
	}
	return fmt.Sprintf("%v (request %s)", e.err, e.requestID)
}

func (e *callError) Unwrap() error { return e.err }

// Is matches context.Canceled, which no status expresses, and the sentinel errors of this package, for callers of Raw.
func (e *callError) Is(target error) bool {
	switch target {
	case context.Canceled:
		return e.canceled
	case ErrClosed: // has no status, and wrap asks for it
		return false
	}
	if e.canceled && target == ErrUnavailable {
		return false
	}
	call, ok := wrap("", e.err).(*Error) //nolint:errorlint // wrap returns an *Error; passing e itself would recurse
	return ok && call.Is(target)
}

// wrap returns a call's error as an *Error. It returns nil for nil, and an *Error unchanged, because its own act is
// more precise. act has a verb and an object: wrap("searching collection words", err).
func wrap(act string, err error) error {
	if err == nil {
		return nil
	}
	if done, ok := errors.AsType[*Error](err); ok {
		return done
	}
	if errors.Is(err, ErrClosed) {
		return fmt.Errorf("%s: %w", act, ErrClosed)
	}
	if invalid, ok := errors.AsType[*invalidError](err); ok {
		return fmt.Errorf("%s: %w", act, invalid)
	}
	e := &Error{Act: act, Attempts: 1, full: retry.Full(err), err: err}
	if call, ok := errors.AsType[*callError](err); ok {
		e.Attempts, e.RequestID = call.attempts, call.requestID
	}
	// This has no status.
	if limited, ok := errors.AsType[*qdrant.QdrantResourceExhaustedError](err); ok {
		e.Code, e.Message, e.RetryAfter = codes.ResourceExhausted, limited.Reason, time.Duration(limited.RetryAfterS)*time.Second
		return e
	}
	e.Code, e.Message = describe(err)
	return e
}

// describe returns the code and message of the status in an error, without the text that wraps it.
func describe(err error) (codes.Code, string) {
	if s, ok := errors.AsType[interface {
		error
		GRPCStatus() *status.Status
	}](err); ok {
		return s.GRPCStatus().Code(), s.GRPCStatus().Message()
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return codes.DeadlineExceeded, err.Error()
	case errors.Is(err, context.Canceled):
		return codes.Canceled, err.Error()
	case strings.Contains(err.Error(), deleteFailed):
		return codes.NotFound, "there is no such collection"
	default:
		return codes.Unknown, err.Error()
	}
}

// deleteFailed is the text of the underlying client (qdrant/collections.go) if the server had nothing to delete.
const deleteFailed = "failed to delete collection"
