package decide

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/propertytest"
)

func TestNoReplacementWhileAnotherShardIsBroken(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.Hold("c", 102)
	s.Replicas["c"][0].State = clusterapi.Dead
	_, err := NewReplacement(s.f, s.State(), 0)
	assert.EqualError(t, err, "shard c/0 has no Active copy; repair it first")
}

func TestNoReplacementThatCostsAShardKeyACopy(t *testing.T) {
	t.Parallel()
	s := wellScene(3)
	s.Hold("c", 101, 102, 103)
	s.Silence(2)
	p := s.State()
	p.Collections[0].Keyed = true
	_, err := NewReplacement(s.f, p, 2)
	assert.ErrorContains(t, err, "has a copy on every peer")
}

// TestLawsOfReplacements holds what tend does and what the guard allows against the rules, in random situations of a replacement of
// the peer 101 in pod 0.
func TestLawsOfReplacements(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	check := func(t *rapid.T) {
		rarely := func(label string) bool { return rapid.IntRange(0, 7).Draw(t, label) == 7 }
		n := rapid.IntRange(3, 5).Draw(t, "peers")
		s := wellScene(n)
		r := protocol.Replacement{Pod: "q-0", Peer: 101, Claims: []string{"old"}, Unattended: rapid.Bool().Draw(t, "unattended")}
		for i := range s.Views {
			s.Views[i].Cluster.Raft.Leader = 102
		}
		holders := rapid.SliceOfNDistinct(rapid.Custom(func(t *rapid.T) clusterapi.PeerID {
			return clusterapi.PeerID(101 + rapid.IntRange(0, n-1).Draw(t, "peer"))
		}),
			1, 2, rapid.ID).Draw(t, "holders")
		s.Hold("c", holders...)
		if rarely("dead copy") {
			s.Replicas["c"][0].State = clusterapi.Dead
		}
		removed, silent, otherAway := rapid.Bool().Draw(t, "removed"), rapid.Bool().Draw(t, "silent"), rarely("another away")
		if removed {
			s.Remove(101)
		}
		if silent {
			s.Silence(0)
		}
		if otherAway {
			s.Silence(n - 1)
		}
		uid, deleting, earlier := "old", rapid.Bool().Draw(t, "claim deleting"), rapid.IntRange(0, 3).Draw(t, "unattended today")
		if rarely("new claim") {
			uid = "new"
		}
		s.f.Volumes = []kube.Volume{{Claim: "qdrant-storage-q-0", UID: uid, Template: kube.DataTemplate, Deleting: deleting}}
		s.f.Claims[0].UID, s.f.Claims[0].Retired = uid, rapid.SampledFrom([]clusterapi.PeerID{101, 0}).Draw(t, "retired")
		pod := &s.f.Pods[0]
		pod.Node, pod.Starting, pod.Deleting = "n", silent && rapid.Bool().Draw(t, "starting"), rapid.Bool().Draw(t, "pod deleting")
		nodeAway := rapid.SampledFrom([]time.Duration{time.Hour, 0, time.Minute}).Draw(t, "node away")
		if nodeAway > 0 {
			s.f.Stranded.Node = kube.Node{Name: "n", Silent: now.Add(-nodeAway)}
		}
		s.f.Replacement = &r
		s.f.State = map[string]string{protocol.KeyDeletable: "old", protocol.KeyUnattended: strings.Repeat(now.Format(time.RFC3339)+"\n", earlier)}
		settings := Settings{Strategy: plan.Count, DeleteClaims: !rarely("off"), LostNodeAfter: 30 * time.Minute}

		copyElsewhere := slices.ContainsFunc(s.Replicas["c"], func(c clusterapi.Replica) bool { return c.Peer != 101 && c.State == clusterapi.Active })
		safe := settings.DeleteClaims && removed && !otherAway && copyElsewhere && !slices.Contains(holders, 101) && (!r.Unattended || earlier <= 2)
		p := s.State()
		if Guarding(s.f, p, s.h, settings).Deletable != "" {
			seen["allowed"]++
			require.True(t, safe, "the guard allows a deletion")
		}
		o := Next(s.f, p, s.h, settings)
		if o.Goal.Lost[101] {
			seen["lost"]++
			require.True(t, silent && !otherAway && s.f.Claims[0].Retired == 101, "a peer is given up")
			require.True(t, copyElsewhere || !slices.Contains(holders, 101), "its last copy is given up")
		}
		for _, task := range o.Tasks {
			deletion, _ := task.(deletePod)
			mark, _ := task.(annotateClaim)
			switch {
			case task.Reason() == "ClaimsDeleted":
				seen["deleted"]++
				require.True(t, safe && uid == "old" && s.f.Claims[0].Retired == 101, task.String())
			case deletion.force:
				seen["forced"]++
				require.True(t, removed && deleting && nodeAway == time.Hour && !otherAway, task.String())
			case mark.annotations[protocol.AnnotationRetired] != nil && !removed:
				seen["retired"]++
				proof := pod.Starting && !pod.Deleting || nodeAway == time.Hour
				require.True(t, !otherAway && (silent && proof || !silent && !slices.Contains(holders, 101)), task.String())
			}
		}
	}
	propertytest.Fixed(t, 400, check)
	assert.Len(t, seen, 5, "each law was tried: %v", seen)
	// Few cases meet a law, and another call of Check would draw the same ones from the seed.
	rapid.Check(t, func(t *rapid.T) {
		for range 20 {
			check(t)
		}
	})
}
