package decide

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func TestPodsThatWaitAreToldOf(t *testing.T) {
	t.Parallel()
	const silent = "pod q-1 has not started, and its claim does not say why: see its events and the log of its init container; the init container may not reach the API server"
	for _, c := range []struct {
		verdict protocol.Verdict
		age     time.Duration
		want    string
	}{
		{protocol.WaitOldVolume, 0, "pod q-1 waits: so it is"},
		{protocol.WaitEmptied, 0, "pod q-1 waits: so it is"},
		{protocol.WaitUnreadable, 0, "pod q-1 waits: so it is"},
		{protocol.WaitUnwritable, 0, "pod q-1 waits: so it is"},
		{protocol.WaitVersion, 0, "pod q-1 waits: so it is"},
		{protocol.WaitKey, 0, "pod q-1 waits: so it is"},
		{protocol.WaitPeers, slowStart - 1, ""},
		{protocol.WaitPeers, slowStart, "pod q-1 waits: so it is"},
		{protocol.WaitFirst, slowStart - 1, ""},
		{protocol.WaitFirst, slowStart, "pod q-1 waits: so it is"},
		{protocol.WaitKubernetes, slowStart, "pod q-1 waits: so it is"},
		{protocol.WaitLostVolume, slowStart, ""}, // its peer is told of
		{"wait-of-another-version", slowStart - 1, ""},
		{"wait-of-another-version", slowStart, "pod q-1 waits: so it is"},
		{protocol.Start, slowStart - 1, ""},
		{protocol.Start, slowStart, silent},
		{"", slowStart, silent},
	} {
		t.Run(string(c.verdict)+" "+c.age.String(), func(t *testing.T) {
			t.Parallel()
			s := wellScene(3)
			s.f.Pods[1].Starting, s.f.Pods[1].Created = true, now.Add(-c.age)
			if c.verdict != "" {
				s.f.Claims[1].Verdict = protocol.StartDecision{Verdict: c.verdict, Why: "so it is"}.Annotation()
			}
			var texts []string
			for _, note := range waitingPods(s.f, now) {
				assert.True(t, note.Warning)
				assert.Equal(t, PodWaits, note.Reason)
				texts = append(texts, note.Text)
			}
			if c.want == "" {
				assert.Empty(t, texts)
				return
			}
			assert.Equal(t, []string{c.want}, texts)
		})
	}
}

func TestHeldStops(t *testing.T) {
	t.Parallel()
	now := time.Now()
	held := protocol.HeldStop{Pod: "a", Reason: "shards", Why: "shard c/0 has no other copy", At: now, Until: now.Add(5 * time.Minute)}
	f := Snapshot{Pods: []kube.Pod{{Name: "q-0", UID: "a"}}, Claims: []kube.Claim{{HeldStop: protocol.ParseHeldStop(held.String())}}}
	if notes := heldStops(f, now.Add(time.Minute)); assert.Len(t, notes, 1) {
		assert.Equal(t, "the stop of pod q-0 is held for at most 4m0s more: shard c/0 has no other copy; the pod annotation qdrant-shepherd.io/stop-now=shards overrides that", notes[0].Text)
	}
	assert.Empty(t, heldStops(f, now.Add(3*time.Minute)), "the sidecar has died")
	f.Pods[0].UID = "b"
	assert.Empty(t, heldStops(f, now), "the pod was replaced")
}
