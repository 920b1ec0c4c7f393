package tend

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// replacing is a release with volumes, in which the test plays the StatefulSet controller, the kubelet and the sidecar.
type replacing struct {
	*fixture
	generation int
}

func newReplacing(t *testing.T, n, factor int) *replacing {
	t.Helper()
	w := &replacing{fixture: newFixture(t, n, qdranttest.Options{})}
	w.cluster.CreateCollection("c", 6, factor)
	w.edit(func() {
		w.lingering = true
		w.set.Templates[0].Name, w.set.Templates[1].Name = kube.DataTemplate, "qdrant-snapshots"
		for ordinal := range n {
			w.provision(ordinal)
			pod := w.pods[ordinal]
			pod.Node = fmt.Sprint("node-", ordinal)
			w.pods[ordinal] = pod
		}
	})
	options := w.options()
	options.Settings.DeleteClaims, options.Settings.LostNodeAfter = true, 10*time.Second
	options.Interval = 100 * time.Millisecond // each observation during that wait costs processor time
	w.run(options)
	return w
}

// provision gives an ordinal new claims.
func (w *replacing) provision(ordinal int) {
	w.generation++
	w.volumes = slices.DeleteFunc(w.volumes, func(v kube.Volume) bool { return v.Ordinal == ordinal })
	for _, template := range []string{"qdrant-snapshots", kube.DataTemplate} {
		name := fmt.Sprintf("%s-q-%d", template, ordinal)
		w.volumes = append(w.volumes, kube.Volume{Claim: name, UID: fmt.Sprint(name, "/", w.generation), Template: template, Ordinal: ordinal, Bound: "pv"})
	}
	claim := w.claims[ordinal]
	claim.UID = w.volumes[len(w.volumes)-1].UID
	w.claims[ordinal] = claim
}

func (w *replacing) request(ordinal int) error {
	facts, err := Gather(w.t.Context(), w, w, DefaultOrdinals)
	require.NoError(w.t, err)
	r, err := decide.NewReplacement(facts, w.clusterState(), ordinal)
	if err == nil {
		require.NoError(w.t, w.UpdateState(w.t.Context(), func(data map[string]string) { r.Store(data, time.Now()) }))
	}
	return err
}

func (w *replacing) pod(ordinal int) (pod kube.Pod) {
	w.edit(func() { pod = w.pods[ordinal] })
	return pod
}

func (w *replacing) setPod(ordinal int, change func(*kube.Pod)) {
	w.edit(func() {
		pod := w.pods[ordinal]
		change(&pod)
		w.pods[ordinal] = pod
	})
}

// deleting counts the claims that are being deleted.
func (w *replacing) deleting() (n int) {
	w.edit(func() {
		for _, v := range w.volumes {
			if v.Deleting {
				n++
			}
		}
	})
	return n
}

func (w *replacing) member(id clusterapi.PeerID) bool {
	return slices.Contains(w.cluster.Members(), uint64(id))
}

// waits has a new pod of an ordinal wait in its init container.
func (w *replacing) waits(ordinal int) {
	w.setPod(ordinal, func(pod *kube.Pod) {
		*pod = kube.Pod{Name: pod.Name, UID: pod.UID + "+", Ordinal: ordinal, Node: pod.Node, Starting: true, Created: time.Now()}
	})
}

// loseNode stops a server, and has its node be silent.
func (w *replacing) loseNode(ordinal int) {
	w.cluster.Server(ordinal).Stop()
	w.setPod(ordinal, func(pod *kube.Pod) { pod.Ready = false })
	w.edit(func() { w.nodes[ordinal] = kube.Node{Name: fmt.Sprint("node-", ordinal), Silent: time.Now()} })
}

// succeed waits until the claims and the pod of an ordinal are deleted, and starts a new peer on new claims.
func (w *replacing) succeed(ordinal int) {
	w.t.Helper()
	w.eventually("the claims and the pod are deleted", func() bool {
		pod := w.pod(ordinal)
		return w.deleting() == 2 && (pod.Deleting || pod.Name == "")
	})
	server := w.cluster.Server(ordinal)
	server.LoseVolume()
	require.NoError(w.t, server.Start())
	w.edit(func() {
		delete(w.claims, ordinal)
		delete(w.nodes, ordinal)
	})
	w.appear(server)
	w.setPod(ordinal, func(pod *kube.Pod) { pod.Node = "another" })
	w.edit(func() { w.provision(ordinal) })
	w.eventually("the request is removed", func() bool { return w.kept(protocol.KeyReplace) == "" })
}

func (w *replacing) holds(ordinal int) (shards int) {
	for shard := range uint32(6) {
		if _, there := w.cluster.States("c", shard)[ordinal]; there {
			shards++
		}
	}
	return shards
}

func TestReplace(t *testing.T) {
	t.Parallel()
	for _, factor := range []int{1, 2, 3} {
		inBubble(t, fmt.Sprintf("each peer in turn, %d copies", factor), func(t *testing.T) {
			w := newReplacing(t, 3, factor)
			for ordinal := range 3 {
				old := w.id(ordinal)
				require.NoError(t, w.request(ordinal))
				assert.ErrorContains(t, w.request((ordinal+1)%3), "only one can be at a time")
				w.eventually("its pod is deleted", func() bool { return w.pod(ordinal).Deleting })
				assert.Zero(t, w.holds(ordinal), "it is drained before")
				assert.Equal(t, old, w.claim(ordinal).Retired, "the sidecar knows that the peer leaves")
				assert.Equal(t, "false", w.kept(protocol.KeyWhole), "no other peer may leave meanwhile")
				w.eventually("the peer is removed", func() bool { return !w.member(old) })
				w.cluster.Server(ordinal).Stop()
				w.waits(ordinal)
				w.succeed(ordinal)
				w.eventually("the shards are even", func() bool { return w.whole("c", 6, factor, 3) && w.holds(ordinal) == 2*factor })
				w.calm()
				assert.Empty(t, w.kept(protocol.KeyDeletable))
			}
			assert.Empty(t, w.kept(protocol.KeyUnattended))
		})
	}
	inBubble(t, "it waits while another pod is away, and can be canceled", func(t *testing.T) {
		w := newReplacing(t, 4, 2)
		w.setPod(0, func(pod *kube.Pod) { pod.Ready = false })
		assert.ErrorContains(t, w.request(1), "(q-0) is not ready")
		w.setPod(0, func(pod *kube.Pod) { pod.Ready = true })
		w.edit(func() { w.set.Paused = true })
		require.NoError(t, w.request(1))
		w.setPod(0, func(pod *kube.Pod) { pod.Ready = false })
		w.edit(func() { w.set.Paused = false })
		w.calm()
		assert.True(t, w.told("ReplaceBlocked"))
		assert.Equal(t, 3, w.holds(1))

		w.setPod(0, func(pod *kube.Pod) { pod.Ready = true })
		w.eventually("the claim is retired", func() bool { return w.claim(1).Retired != 0 })
		w.edit(func() { delete(w.state, protocol.KeyReplace) })
		w.eventually("the peer has its share again", func() bool { return w.claim(1).Retired == 0 && w.holds(1) == 3 })
		assert.Zero(t, w.deleting())
	})
	inBubble(t, "a peer that does not answer needs proof", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		old := w.id(2)
		w.cluster.Server(2).Stop()
		w.setPod(2, func(pod *kube.Pod) { pod.Ready = false })
		require.NoError(t, w.request(2))
		w.eventually("it says what is missing", func() bool { return w.told("it may still run") })
		w.calm()
		assert.Equal(t, 4, w.holds(2))

		w.waits(2)
		w.calm()
		assert.Equal(t, 4, w.holds(2), "it may only be restarting")
		w.setPod(2, func(pod *kube.Pod) { pod.Created, pod.Changed = pod.Created.Add(-time.Hour), time.Now() })
		w.calm()
		assert.Equal(t, 4, w.holds(2), "its node may have rebooted")
		w.setPod(2, func(pod *kube.Pod) { pod.Changed = pod.Created })
		w.succeed(2)
		assert.False(t, w.member(old))
		w.eventually("all is whole", func() bool { return w.whole("c", 6, 2, 3) })
	})
	inBubble(t, "a stop that waits for the removal does not hold it up", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		old := w.id(0)
		w.cluster.Server(0).Stop()
		w.waits(0)
		require.NoError(t, w.request(0))
		w.setPod(2, func(pod *kube.Pod) { pod.Deleting = true })
		w.setPod(0, func(pod *kube.Pod) { pod.Created = pod.Created.Add(-time.Minute) })
		w.eventually("the peer is removed", func() bool { return !w.member(old) })
		w.calm()
		assert.Zero(t, w.deleting(), "the claims wait for the other pod")

		w.edit(func() { delete(w.state, protocol.KeyReplace) })
		w.setPod(2, func(pod *kube.Pod) { pod.Deleting = false })
		require.NoError(t, w.request(0), "after a late cancellation")
		w.succeed(0)
	})
	inBubble(t, "no peer leaves before the new one has joined", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		old := w.id(0)
		require.NoError(t, w.request(0))
		w.edit(func() { w.state[protocol.KeyScale] = "3 to 2" })
		w.eventually("the peer is removed", func() bool { return !w.member(old) })
		w.calm()
		assert.Equal(t, 6, w.holds(2))
		assert.Empty(t, w.kept(protocol.KeyDrainable))
	})
	inBubble(t, "claims that do not belong to it", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		w.edit(func() {
			w.volumes = append(w.volumes, kube.Volume{Claim: "qdrant-audit-q-0", UID: "left behind", Template: "qdrant-audit"})
			claim := w.claims[1]
			claim.Unreadable = "so it is"
			w.claims[1] = claim
		})
		old := w.id(0)
		require.NoError(t, w.request(0))
		assert.NotContains(t, w.kept(protocol.KeyReplace), "left behind")
		w.eventually("the claims are deleted", func() bool { return !w.member(old) && w.deleting() == 2 })
	})
}

func TestLostNode(t *testing.T) {
	t.Parallel()
	inBubble(t, "two are healed in a day, and the third waits for a person", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		for ordinal := range 2 {
			lost := time.Now()
			w.loseNode(ordinal)
			w.eventually("a replacement begins", func() bool { return w.kept(protocol.KeyReplace) != "" })
			assert.GreaterOrEqual(t, time.Since(lost), 10*time.Second)
			w.succeed(ordinal)
			w.eventually("all is whole", func() bool { return w.whole("c", 6, 2, 3) && w.holds(ordinal) == 4 })
		}
		assert.Contains(t, w.logged(), "deleting pod q-1 by force")
		w.loseNode(2)
		w.eventually("it asks for a person", func() bool { return w.told("replace this one with shepherd replace q-2") })
		assert.Equal(t, 4, w.holds(2))
		require.NoError(t, w.request(2))
		w.succeed(2)
	})
	inBubble(t, "a fenced peer is not replaced while its sidecar reports", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		w.loseNode(0)
		for range 15 {
			claim, now := w.claim(0), time.Now()
			claim.Isolation = protocol.Isolation{Since: now, Renewed: now, Fenced: now}
			w.edit(func() { w.claims[0] = claim })
			<-time.After(time.Second)
		}
		assert.Empty(t, w.kept(protocol.KeyReplace))
		w.eventually("a replacement begins without the reports", func() bool { return w.kept(protocol.KeyReplace) != "" })
	})
	inBubble(t, "a deleted node counts from then, and a new pod without a node does not matter", func(t *testing.T) {
		w := newReplacing(t, 3, 2)
		w.cluster.Server(0).Stop()
		w.setPod(0, func(pod *kube.Pod) {
			pod.Ready, pod.Starting, pod.Node, pod.Created = false, true, "", time.Now().Add(-time.Hour)
		})
		w.edit(func() {
			w.set.Replicas, w.pods[3] = 4, kube.Pod{Name: "q-3", Ordinal: 3, Starting: true}
			w.nodes[0] = kube.Node{Name: "node-0", Gone: true}
		})
		deleted := time.Now()
		w.eventually("a replacement begins", func() bool { return w.kept(protocol.KeyReplace) != "" })
		assert.GreaterOrEqual(t, time.Since(deleted), 10*time.Second)
		w.eventually("the claims are deleted", func() bool { return w.deleting() == 2 })
	})
	for name, c := range map[string]struct {
		peers, factor int
		lost          []int
	}{
		"two of five nodes":  {5, 3, []int{1, 3}},
		"two of three nodes": {3, 3, []int{0, 1}},
		"the only copies":    {3, 1, []int{1}},
	} {
		inBubble(t, name+": nothing is touched", func(t *testing.T) {
			w := newReplacing(t, c.peers, c.factor)
			w.calm()
			before := len(w.cluster.Changes())
			for _, ordinal := range c.lost {
				w.loseNode(ordinal)
			}
			<-time.After(20 * time.Second)
			assert.Len(t, w.cluster.Changes(), before)
			assert.Empty(t, w.kept(protocol.KeyReplace))
			assert.Zero(t, w.deleting())
			assert.False(t, w.pod(c.lost[0]).Deleting)
		})
	}
}

func (w *fixture) Volumes(context.Context) ([]kube.Volume, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.volumes), w.away
}

func (w *fixture) LocalNode(_ context.Context, v kube.Volume) (kube.Node, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[v.Ordinal], w.away
}

// DeleteClaim is refused unless the guard lists the claim.
func (w *fixture) DeleteClaim(_ context.Context, v kube.Volume) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	assert.Contains(w.t, strings.Fields(w.state[protocol.KeyDeletable]), v.UID)
	w.volumes[slices.IndexFunc(w.volumes, func(o kube.Volume) bool { return o.UID == v.UID })].Deleting = true
	return nil
}

func (w *fixture) ForceDeletePod(_ context.Context, name, uid string) error {
	return w.deletePod(name, uid, false)
}
