package topology

import (
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Unrecovered counts the Dead replicas of a collection whose recovery could start now: their peers take data, and their shards have an
// Active replica on a peer that answers. It is 0 during any transfer of the collection, for which a recovery may wait.
func (p ClusterState) Unrecovered(c Collection) (replicas int) {
	if quorum, _ := p.Quorum(); !quorum || slices.ContainsFunc(c.Shards, func(s Shard) bool { return len(s.Transfers) > 0 }) {
		return 0
	}
	for _, s := range c.Shards {
		for _, r := range s.Replicas {
			m, _ := p.Member(r.Peer)
			takesData := m.Reported && !m.RecoveryMode && m.Quota.Full() == ""
			if r.State == clusterapi.Dead && takesData && p.WholeWithout(s) {
				replicas++
			}
		}
	}
	return replicas
}
