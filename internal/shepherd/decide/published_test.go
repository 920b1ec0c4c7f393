package decide

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestALargeDecisionFitsTheConfigMap(t *testing.T) {
	t.Parallel()
	move := plan.Move{Kind: plan.MoveShard, Shard: plan.ShardName{Collection: strings.Repeat("c", 255)}}
	d := Decision{Plan: plan.Plan{Moves: slices.Repeat([]plan.Move{move}, 10000)}}.Publishable(Snapshot{})
	assert.Less(t, len(d.String()), 1<<18)
	assert.Equal(t, []protocol.Note{{Reason: Omitted, Text: "9500 more moves and 0 more notes are not listed"}}, d.Notes)
}

func TestADecisionFromBeforeAnOutageIsNotShown(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	stored := Next(s.f, s.State(), s.h, Settings{}).Publishable(s.f)
	stored.At = now
	s.f.State = map[string]string{protocol.KeyDecision: stored.String()}
	_, at := Published(s.f, s.State(), Settings{})
	assert.Equal(t, now, at)
	s.Silence(0)
	s.Silence(1)
	d, at := Published(s.f, s.State(), Settings{})
	assert.Zero(t, at)
	assert.NotEmpty(t, d.Held)
}
