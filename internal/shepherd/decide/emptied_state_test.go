package decide

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestWhichStateCountsAsEmptied(t *testing.T) {
	t.Parallel()
	marked := []kube.Claim{{}, {Peer: 7, Version: serverversion.Parse("1.19")}}
	for name, c := range map[string]struct {
		snapshot Snapshot
		emptied  bool
	}{
		"a new release":            {snapshot: Snapshot{Claims: []kube.Claim{{}}}},
		"pod 0 founds before tend": {snapshot: Snapshot{Claims: []kube.Claim{{Peer: protocol.Founding}}}},
		"pods run before tend":     {snapshot: Snapshot{Claims: []kube.Claim{{Peer: 7}, {Peer: 8}}}},
		"replaced":                 {snapshot: Snapshot{Claims: marked}, emptied: true},
		"a feature was first":      {snapshot: Snapshot{Claims: marked, State: map[string]string{protocol.KeyCollections: "[]"}}, emptied: true},
		"an earlier release":       {snapshot: Snapshot{Claims: marked, State: map[string]string{protocol.KeyMinReplicas: "2"}}},
		"the guard is yet to say":  {snapshot: Snapshot{Claims: marked, State: map[string]string{protocol.KeyDecision: "{}"}}},
		"it cannot be read":        {snapshot: Snapshot{Claims: marked, NoState: "forbidden"}},
	} {
		assert.Equal(t, c.emptied, c.snapshot.EmptiedState() != "", name)
	}
}
