package decide

import (
	"fmt"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// settledLosses removes shards from the list of accepted losses once they are whole or gone, so that an old
// acceptance does not give up the same shard again.
func settledLosses(f Snapshot, p topology.ClusterState) []Task {
	done := map[plan.ShardName]bool{}
	for name := range f.GivenUp {
		if shard, known := p.Shard(name.Collection, name.Shard); !known || p.WholeWithout(shard) {
			done[name] = true
		}
	}
	if len(done) == 0 {
		return nil
	}
	forget := func(data map[string]string) {
		for _, key := range []string{protocol.KeyAcceptLoss, protocol.KeyAcceptOverwrite} {
			if list, there := data[key]; there {
				data[key] = protocol.WithoutLosses(list, done)
			}
		}
	}
	return []Task{updateState{"LossSettled", forget, describe("removing shards from the accepted losses, because they are whole or gone: %v", protocol.ShardNames(done))}}
}

// survivor returns the claim whose peer was made the only voter, because an operator gave up a majority of the peers.
func (f Snapshot) survivor() (kube.Claim, bool) {
	i := slices.IndexFunc(f.Claims, func(c kube.Claim) bool { return c.Survived && c.Survivor.Peer == c.Peer })
	if i < 0 {
		return kube.Claim{}, false
	}
	return f.Claims[i], true
}

// WithoutLostVoters returns the cluster state without the votes of the peers that were given up for a survivor.
func (f Snapshot) WithoutLostVoters(p topology.ClusterState) topology.ClusterState {
	claim, found := f.survivor()
	if !found {
		return p
	}
	return p.WithoutVoters(claim.Survivor.LostPeers())
}

// givenUpPeers returns the peers that were given up for a survivor, and may be replaced.
func (f Snapshot) givenUpPeers() map[clusterapi.PeerID]bool {
	given := map[clusterapi.PeerID]bool{}
	claim, _ := f.survivor()
	for _, id := range claim.Survivor.LostPeers() {
		given[id] = true
	}
	return given
}

// majorityLost says what an operator can do if so many peers lost their volumes that the others are not a majority.
func majorityLost(f Snapshot, p topology.ClusterState) []Note {
	joined, lost := 0, 0
	for _, m := range p.Members {
		if p.Joined(m.ID) && !m.Former {
			joined++
			if f.VolumeLost(m) {
				lost++
			}
		}
	}
	if lost == 0 || 2*(joined-lost) > joined {
		return nil
	}
	return []Note{{Reason: MajorityLost, Subject: "all", Warning: true, Text: fmt.Sprintf("%d of %d peers lost their volumes, and the others are not a majority: restore the volumes, "+
		"or go on with one peer by shepherd recover-majority POD (docs/operations/lost-majority.md)", lost, joined)}}
}

// settledSurvivor removes a decision from its claim once the cluster has none of the lost peers any more. One that was
// not carried out is obsolete when a lost peer takes part again: a later outage must not carry it out.
func settledSurvivor(f Snapshot, p topology.ClusterState) []Task {
	var list []Task
	for _, claim := range f.Claims {
		lost, why := claim.Survivor.LostPeers(), ""
		switch {
		case !claim.Survived && slices.ContainsFunc(lost, p.Live):
			why = "peers that were to be given up for it are back"
		case claim.Survived && claim.Survivor.Peer == claim.Peer && p.Live(claim.Peer) &&
			!slices.ContainsFunc(lost, func(id clusterapi.PeerID) bool { return knownByAny(p, id) }):
			why = "the peers that were given up for it are removed from the cluster"
		default:
			continue
		}
		list = append(list, annotateClaim{
			claim.Ordinal, map[string]*string{protocol.AnnotationSurvivor: nil, protocol.AnnotationSurvived: nil, protocol.AnnotationUnfencedUntil: nil},
			describe("marking claim %s as that of an ordinary peer: %s", claim.Name, why),
		})
	}
	return list
}
