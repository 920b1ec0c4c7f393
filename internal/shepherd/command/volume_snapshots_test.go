package command_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func TestVolumeSnapshots(t *testing.T) {
	t.Parallel()
	w := shepherdtest.New(t, 3, qdranttest.Options{})
	w.TakeVolumeSnapshots(t)
	dial := w.DialWithSidecars(t, http.StatusInternalServerError)
	run := func(wantCode int, want string, args ...string) {
		t.Helper()
		code, out, said := w.RunWith(t.Context(), dial, args...)
		require.Equal(t, wantCode, code, out+said)
		assert.Contains(t, out+said, want)
	}
	run(0, "There is no set", "volume-snapshots")
	run(1, "its sidecar answers 500", "volume-snapshots", "take")
	run(0, "volume snapshots: no complete set; the last Job failed: syncing the volume", "status")

	dial = w.DialWithSidecars(t, http.StatusOK)
	run(0, "kept 1 sets, and deleted 0", "volume-snapshots", "take")
	run(0, "volume snapshots: 1 complete, the newest is 20", "status")
	run(0, " complete\n", "volume-snapshots")
	run(2, "the name of the set is empty", "volume-snapshots", "restore", "")
	run(2, "run this in a Job from the CronJob", "volume-snapshots", "prune", "--volume-snapshot-object=")
	run(1, "StatefulSet q in namespace search has 3 pods", "volume-snapshots", "restore")
	run(2, "--to-statefulset needs --to-release", "volume-snapshots", "restore", "--to-statefulset", "copy")
	run(0, "Created 3 claims for StatefulSet copy-qdrant in namespace search", "volume-snapshots", "restore", "--to-release", "copy")
}
