package decide

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func TestServersThatRefuseTheKey(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		statuses []int // of the pods in order; 0 is not reachable
		want     string
	}{
		{"nobody_refuses_it", []int{0, 503}, ""},
		{"one_does_not_know_it", []int{0, 401}, "is refused by q-1, whose"},
		{"one_permits_too_little_with_it", []int{403, 500}, "is refused by q-0, whose"},
		{"many_refuse_it", []int{401, 401, 401, 401, 401, 401, 403}, "is refused by q-0, q-1, q-2, q-3, q-4 and 2 more, whose"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var p topology.ClusterState
			for ordinal, status := range c.statuses {
				var err error = &net.OpError{Op: "dial", Err: errors.New("connection refused")}
				if status != 0 {
					err = &clusterapi.Error{Act: "reading the cluster at http://q", Status: status, Message: "no"}
				}
				p.Silent = append(p.Silent, topology.Silent{Pod: fmt.Sprintf("q-%d", ordinal), Ordinal: ordinal, Cause: topology.CauseOf(err), Err: err.Error()})
			}
			notes := Next(Snapshot{}, p, History{}, Settings{}).Notes
			if c.want == "" {
				assert.Empty(t, notes)
				return
			}
			require.Len(t, notes, 1, "one cause, one note")
			assert.Equal(t, KeyRefused, notes[0].Reason)
			assert.True(t, notes[0].Warning)
			assert.Contains(t, notes[0].Text, c.want)
		})
	}
}

func TestPeersThatDoNotReportTheirShards(t *testing.T) {
	t.Parallel()
	s := wellScene(4)
	s.Views[1].StateErr = context.DeadlineExceeded
	s.Views[2].StateErr = errors.New("the telemetry lacks collections")
	notes := Next(s.f, s.State(), s.h, Settings{}).Notes
	assert.Contains(t, notes, Note{Reason: NoReport, Subject: "peer 102 (q-1) is slow",
		Text: "peer 102 (q-1) answers, and takes long to report its shards: it may be recovering a snapshot"})
	assert.Contains(t, notes, Note{Reason: NoReport, Subject: "peer 103 (q-2)", Warning: true,
		Text: "peer 103 (q-2) answers, but its report of its shards cannot be used, so none is moved to it: the telemetry lacks collections"})
}
