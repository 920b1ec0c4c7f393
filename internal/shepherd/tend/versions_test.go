package tend

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// TestAVerdictOfAnotherVersion: the init container of a newer version waits for a reason that this tend does not know.
func TestAVerdictOfAnotherVersion(t *testing.T) {
	t.Parallel()
	for _, verdict := range []string{"wait-new-reason peer=102: no space is left", "wait-new-reason: no space is left", "hold", "", "wait-lost-volume peer=x: ?"} {
		s := wellScene(3)
		s.loseVolume(1)
		s.f.Claims[1].Verdict = verdict
		w, tasks, _ := Goals(s.f, s.State(), s.h, Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		assert.Empty(t, w.Lost, verdict)
		assert.Empty(t, tasks, verdict)
		o := Next(s.f, s.State(), s.h, Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		for _, m := range o.Plan.Moves {
			assert.NotEqual(t, clusterapi.PeerID(102), m.From, verdict)
		}
	}
}
