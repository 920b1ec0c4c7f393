package store_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store/storetest"
)

func TestLockedUntil(t *testing.T) {
	t.Parallel()
	bucket := storetest.New(t)
	bucket.Objects["a"] = []byte("a")
	until, err := bucket.Store.LockedUntil(t.Context(), "a")
	require.NoError(t, err)
	assert.Zero(t, until)

	bucket.Lock = 24 * time.Hour
	until, err = bucket.Store.LockedUntil(t.Context(), "a")
	require.NoError(t, err)
	assert.WithinDuration(t, time.Now().Add(bucket.Lock), until, time.Minute)

	_, err = bucket.Store.LockedUntil(t.Context(), "b")
	assert.ErrorIs(t, err, store.ErrNotFound)

	bucket.Denied = "retention"
	_, err = bucket.Store.LockedUntil(t.Context(), "a")
	assert.ErrorIs(t, err, store.ErrDenied)
}
