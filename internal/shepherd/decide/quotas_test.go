package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// fill has the disk of a server be over its quota.
func (s *scene) fill(ordinal int) {
	s.Quotas[ordinal] = &clusterapi.Quota{Limits: ninety}
	s.Quotas[ordinal].Exceeded.Disk = true
}

func TestAFullPeerIsNoTarget(t *testing.T) {
	t.Parallel()
	s := upgraded(ninety)
	s.fill(2)
	s.Hold("c", 101)
	o := Next(s.f, s.State(), s.h, Settings{Strategy: plan.Count})
	assert.True(t, o.Goal.Full[103] && !o.Goal.Full[102])
	assert.Equal(t, clusterapi.PeerID(102), o.Plan.Moves[0].To)
	assert.Equal(t, []Note{{Reason: PeerFull, Subject: "peer 103 (q-2)", Warning: true, Text: "peer 103 (q-2) is over its quota of disk and takes no more data; it serves reads. " +
		"Dead copies, which have missed writes: 0 of 0. They are recovered when usage has fallen. See docs/alerts/QdrantQuotaExceeded.md"}}, o.Notes)
}

// What a quota keeps free is no room: a shard that fills a volume above the quota would make its copies Dead.
func TestRoomBelowTheQuota(t *testing.T) {
	t.Parallel()
	member := func(quotas clusterapi.Quotas) topology.Member {
		return topology.Member{Quota: &clusterapi.Quota{Limits: quotas}}
	}
	before := plan.Room{Known: true, Free: 300, Size: 1000}
	assert.Equal(t, int64(200), belowQuota(member(ninety), before).Free)
	assert.Equal(t, int64(0), belowQuota(member(clusterapi.Quotas{Enabled: true, Disk: 50}), before).Free)
	assert.Equal(t, before, belowQuota(member(clusterapi.Quotas{Disk: 50}), before))
	assert.Equal(t, before, belowQuota(member(clusterapi.Quotas{Enabled: true, Memory: 50}), before))
	assert.Equal(t, before, belowQuota(topology.Member{}, before))
}

func TestFullForLong(t *testing.T) {
	t.Parallel()
	f := quotaHistory{}
	look := func(at time.Duration, full bool) (relieve, filled bool) {
		s := upgraded(ninety)
		if full {
			s.fill(0)
		}
		p := s.State()
		p.At = now.Add(at)
		f.observe(p)
		all, before := f.forLong(p.At)
		assert.False(t, all[102] || before[102])
		return all[101], before[101]
	}
	for _, c := range []struct {
		at                    time.Duration
		full, relieve, filled bool
	}{
		{0, false, false, false},
		{time.Minute, true, false, true},
		{relieveAfter, true, false, true},
		{relieveAfter + time.Minute, true, true, true},
		{relieveAfter + 2*time.Minute, false, false, true},
		{relieveAfter + 3*time.Minute, true, false, true}, // it begins again
		{relieveAfter + 4*time.Minute, false, false, true},
		{relieveAfter + 3*time.Minute + filledFor, false, false, false},
	} {
		relieve, filled := look(c.at, c.full)
		assert.Equal(t, c.relieve, relieve, c.at)
		assert.Equal(t, c.filled, filled, c.at)
	}
}
