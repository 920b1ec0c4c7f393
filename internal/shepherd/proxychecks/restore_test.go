package proxychecks

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestWhenARestoreServesOnlyTheSnapshot(t *testing.T) {
	t.Parallel()
	const active, dead, manual, silent = clusterapi.Active, clusterapi.Dead, clusterapi.ManualRecovery, -1
	type replica struct {
		state  clusterapi.ReplicaState
		points int
	}
	// The first replica is the receiver's. Without a state, the view lacks it.
	for name, c := range map[string]struct {
		replicas []replica
		want     string
	}{
		"no step has applied":         {[]replica{{active, 9}, {active, 0}, {active, 0}}, "empty Active replica"},
		"only the first one has":      {[]replica{{manual, 9}, {active, 0}, {active, 0}}, "is not Active"},
		"all but the last one have":   {[]replica{{active, 9}, {dead, 0}, {active, 0}}, "peer 3 has an empty"},
		"all have":                    {[]replica{{active, 9}, {dead, 0}, {dead, silent}}, ""},
		"the others have copied it":   {[]replica{{active, 9}, {active, 9}, {clusterapi.Partial, 4}}, ""},
		"another one has a part":      {[]replica{{active, 9}, {active, 4}}, "4 of 9 points"},
		"the shard is empty":          {[]replica{{active, 0}, {active, 0}}, ""},
		"the receiver had no replica": {[]replica{{"", 9}, {active, 0}}, "is not Active"},
		"an Active one is silent":     {[]replica{{active, 9}, {active, silent}}, "no answer"},
	} {
		receiver := clusterapi.CollectionCluster{Replicas: []clusterapi.Replica{{Peer: 1, Local: true, Points: c.replicas[0].points}}}
		var view clusterapi.CollectionCluster
		for i, r := range c.replicas {
			if r.state != "" {
				view.Replicas = append(view.Replicas, clusterapi.Replica{Peer: clusterapi.PeerID(i + 1), State: r.state})
			}
		}
		err := servesOnlyTheSnapshot(receiver, view, func(r clusterapi.Replica) (int64, error) {
			if points := c.replicas[r.Peer-1].points; points != silent {
				return int64(points), nil
			}
			return 0, errors.New("no answer")
		})
		if c.want == "" {
			assert.NoError(t, err, name)
		} else {
			assert.ErrorContains(t, err, c.want, name)
		}
	}
}
