//go:build linux

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

const stuckAdvice = "run shepherd skip-entry before any restart"

// askDirectly sends a request past the proxy.
func (p *pod) askDirectly(method, path, body string) resttest.Answer {
	return resttest.Call(p.t, p.release.http, apiKey, method, p.URL()+path, strings.NewReader(body), "Content-Type", "application/json")
}

// replaceAllPods is the restart that the advice warns of.
func (r *release) replaceAllPods() {
	for _, p := range r.pods {
		p.killAll()
		p.holder.Kill()
		p.reportReady(false)
	}
	for _, p := range r.pods {
		p.start()
	}
}

func (r *release) skipEntries() string {
	said := r.command("skip-entry", "--yes", "--interval=200ms")
	for _, p := range r.pods {
		p.awaitReady()
	}
	r.awaitActive(0)
	poll.EventuallyTrue(r.t, "a status without the advice", func() bool { return !strings.Contains(r.command("status"), "skip-entry") })
	return said
}

// TestACreationThatNeverAppliesIsSkipped: Given creations that stop the consensus, past the proxy; When the command of the status runs,
// before or after a restart; Then all points are there, no peer has the collection, and the consensus goes on.
func TestACreationThatNeverAppliesIsSkipped(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 3, 3, 2)
	r.pods[0].load("docs", 16, 4, snapshotPoints/4)
	for i, c := range []struct{ name, settings, why string }{
		// The peer without a replica applies this one.
		{"wrong", `"replication_factor": 2, "wal_config": {"wal_retain_closed": 0}`, "wal_retain_closed: is 0"},
		{strings.Repeat("文", 90), `"replication_factor": 3`, "270 bytes"},
		// A tmpfs takes larger files than ext4.
		{"wrong", `"replication_factor": 3, "wal_config": {"wal_capacity_mb": 1073741824}`, "wal_capacity_mb: is 1073741824"},
		{"wrong", `"metadata": {"a": ` + strings.Repeat("[", 123) + strings.Repeat("]", 123) + `}`, "nested too deeply"},
	} {
		r.pods[0].askDirectly("PUT", "/collections/"+url.PathEscape(c.name)+"?timeout=1", `{"shard_number": 1, `+c.settings+`}`)
		r.awaitStatus(stuckAdvice)
		if i%2 == 1 {
			r.replaceAllPods()
		}
		assert.Contains(t, r.skipEntries(), c.why)

		r.requireAllPoints("docs", r.pods...)
		for _, p := range r.pods {
			poll.EventuallyTrue(t, "only docs on "+p.name, func() bool {
				names, _ := p.Collections(t.Context())
				return len(names) == 1
			})
		}
	}
	r.create("wrong", 1, 3, 2)
	copies, err := filepath.Glob(r.pods[0].path("storage/.shepherd/skipped/raft_state.*.json"))
	require.NoError(t, err)
	assert.GreaterOrEqual(t, len(copies), 3)
	assert.Contains(t, r.command("skip-entry"), "No entry of the consensus is left to skip")
}

// TestATransferThatNeverAppliesIsSkipped recovers a snapshot with priority=replica, which leaves one entry for each shard.
func TestATransferThatNeverAppliesIsSkipped(t *testing.T) {
	r := startRelease(t, setup{})
	r.create("docs", 3, 3, 2)
	receiver := r.pods[0]
	receiver.load("docs", 16, 4, snapshotPoints/8)
	var created struct{ Result struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(receiver.askDirectly("POST", "/collections/docs/snapshots", "").Text), &created))
	receiver.load("docs", 16, 4, snapshotPoints/8)

	location := "file://" + receiver.path("snapshots/docs/"+created.Result.Name)
	answer := receiver.askDirectly("PUT", "/collections/docs/snapshots/recover", `{"priority": "replica", "location": "`+location+`"}`)
	require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
	r.awaitStatus(stuckAdvice)
	r.replaceAllPods()

	assert.Contains(t, r.skipEntries(), "are recovered")
	r.requireAllPoints("docs", r.pods...)
	r.command("compare")
	r.create("next", 1, 3, 2)
}

// TestAnEntryThatCouldApplyIsNotSkipped has three volumes that are too full for a usual creation.
func TestAnEntryThatCouldApplyIsNotSkipped(t *testing.T) {
	r := startRelease(t, setup{})
	leaveFiles := func(files uint64) {
		for _, p := range r.pods {
			var usage syscall.Statfs_t
			require.NoError(t, syscall.Statfs(p.path("storage"), &usage))
			require.NoError(t, syscall.Mount("", p.path("storage"), "", syscall.MS_REMOUNT, fmt.Sprint("nr_inodes=", usage.Files-usage.Ffree+files)))
		}
	}
	leaveFiles(12)
	r.pods[0].askDirectly("PUT", "/collections/docs?timeout=1", `{"shard_number": 1, "replication_factor": 3, "vectors": {"size": 1, "distance": "Dot"}}`)
	r.awaitStatus(stuckAdvice)

	code, _, said := r.shepherd.RunWith(t.Context(), r.dial, "skip-entry", "--yes")
	assert.NotZero(t, code)
	assert.Contains(t, said, "It is not skipped")

	leaveFiles(100_000)
	r.replaceAllPods()
	poll.Eventually(t, "the collection", func(ctx context.Context) error {
		_, err := r.pods[0].Describe(ctx, "docs")
		return err
	})
	poll.EventuallyTrue(t, "a status without the advice", func() bool { return !strings.Contains(r.command("status"), "skip-entry") })
}
