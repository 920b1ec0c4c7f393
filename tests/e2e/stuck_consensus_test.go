//go:build e2e

package e2e

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/dev/wordvectors"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// stopConsensus sends a creation to the first server itself.
func (d *deployment) stopConsensus(t *testing.T, name, settings string) {
	t.Helper()
	target := d.peers(t)[0].Client.URL() + "/collections/" + url.PathEscape(name) + "?timeout=1"
	answer, err := resttest.SendJSON(t.Context(), d.keys["api-key"], http.MethodPut, target, settings)
	require.NoError(t, err)
	require.Equal(t, http.StatusInternalServerError, answer.StatusCode, answer.Text)
}

// TestStuckConsensus: Given a creation that no peer can apply, past the proxy; When all pods are deleted, the runbook is typed, and a
// pod is added; Then all four run, and every point is there.
func TestStuckConsensus(t *testing.T) {
	t.Parallel()
	d := installShepherd(t, requireCluster(t))
	l := d.fillLibrary(t)
	d.stopConsensus(t, strings.Repeat("文", 90), `{}`)
	step(t, "status warns of a restart", func() {
		require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, "the advice", func(ctx context.Context) error {
			status, _, err := d.command(ctx, "status")
			if err == nil && !strings.Contains(status, "run shepherd skip-entry before any restart") {
				err = errors.New(status)
			}
			return err
		}))
	})
	step(t, "no server starts again", func() {
		d.shell(t, "", "kubectl delete pod q-qdrant-0 q-qdrant-1 q-qdrant-2 --grace-period=1")
		for _, pod := range []string{"q-qdrant-0", "q-qdrant-1", "q-qdrant-2"} {
			d.awaitLog(t, pod, "qdrant", timeouts.ClusterFormed, "not starting: no server can apply entry")
		}
	})
	step(t, "the runbook", func() {
		assert.Contains(t, d.shell(t, "", "echo yes | "+runbook(t, "stuck-consensus.md")[0]), "is skipped")
		d.WaitReady(t, 3)
		l.requireWhole(t)
	})
	step(t, "a new pod replays the entry", func() {
		require.NoError(t, d.scale(t.Context(), 4))
		d.WaitReady(t, 4)
		d.awaitOneCluster(t, 4)
		d.awaitLog(t, "q-qdrant-3", "qdrant", timeouts.ClusterFormed, "of the consensus is skipped")
		d.awaitBalanced(t, 4)
	})
	l.requireWhole(t)
}

// awaitOnlyPod also waits for the Service, which learns of a ready pod a moment later.
func (d *deployment) awaitOnlyPod(t *testing.T) {
	t.Helper()
	d.WaitReady(t, 1)
	db := d.connect(t, "")
	require.NoError(t, k8s.Poll(t.Context(), timeouts.ClusterFormed, "the Service to lead to the new pod", func(ctx context.Context) error {
		_, err := db.HealthCheck(ctx)
		return err
	}))
}

// TestStuckConsensusWithoutShepherd types the steps for the development profile.
func TestStuckConsensusWithoutShepherd(t *testing.T) {
	t.Parallel()
	d := prepare(t, requireCluster(t))
	d.keys["api-key"] = ""
	d.Install(t, release.Chart, release.Values{Files: []string{"values/values-dev.yaml"}, YAML: []string{d.clients(t), images.QdrantValues()}})
	d.awaitOnlyPod(t)
	words, err := wordvectors.Load(t.Context(), 1000)
	require.NoError(t, err)
	require.NoError(t, workload.Create(t.Context(), d.connect(t, ""), workload.Collection{Name: "words", Dim: wordvectors.Dim}))
	_, err = workload.Load(t.Context(), d.connect(t, ""), "words", words.Base)
	require.NoError(t, err)
	d.stopConsensus(t, "wrong", `{"wal_config": {"wal_retain_closed": 0}}`)

	steps := runbookFrom(t, "stuck-consensus.md", "Without shepherd")
	entry := regexp.MustCompile(`entry (\d+) of the consensus is pending`).FindStringSubmatch(d.shell(t, "", steps[0]))
	require.NotNil(t, entry)
	d.shell(t, "../..", "ENTRY="+entry[1]+"\n"+steps[1]+steps[2]+"kubectl rollout status statefulset/q-qdrant")

	d.awaitOnlyPod(t)
	db := d.connect(t, "")
	require.NoError(t, workload.RequireCount(t.Context(), db, "words", nil, words.Base.Len()))
	require.NoError(t, workload.Create(t.Context(), db, workload.Collection{Name: "wrong", Dim: 8}))
}
