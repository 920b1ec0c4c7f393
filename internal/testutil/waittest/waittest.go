// Package waittest lets a test wait for a condition.
package waittest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// Poll says how long and how often the tests of a package look at a condition.
type Poll struct{ Within, Every time.Duration }

// Until returns the condition's last error unless it has returned nil in time.
func (p Poll) Until(ctx context.Context, what string, condition func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, p.Within, fmt.Errorf("not within %s", p.Within))
	defer cancel()
	return wait.Until(ctx, what, wait.Options{Every: p.Every}, condition)
}

// Eventually ends the test unless the condition returns nil in time.
func (p Poll) Eventually(t testing.TB, what string, condition func(context.Context) error) {
	t.Helper()
	require.NoError(t, p.Until(t.Context(), what, condition))
}

var errFalse = errors.New("the condition is false")

// EventuallyTrue is Eventually for a condition that needs no context, so it also works during the test's cleanup.
func (p Poll) EventuallyTrue(t testing.TB, what string, condition func() bool) {
	t.Helper()
	require.NoError(t, p.Until(context.WithoutCancel(t.Context()), what, func(context.Context) error {
		if !condition() {
			return errFalse
		}
		return nil
	}))
}
