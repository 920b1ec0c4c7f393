package tend

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// TestWhatOtherVersionsRead has what this version writes for other processes, letter by letter: during an upgrade or a
// rollback of the chart, tend, the sidecars, the init containers and the guard are of different versions. A name or a
// text in here is never changed; what is new gets a new name, which older versions ignore.
func TestWhatOtherVersionsRead(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		kube.AnnotationPeer:          "qdrant-shepherd.io/peer-id",
		kube.AnnotationDrained:       "qdrant-shepherd.io/drained",
		kube.AnnotationStarts:        "qdrant-shepherd.io/starts",
		kube.AnnotationVerdict:       "qdrant-shepherd.io/verdict",
		kube.AnnotationVerdictPod:    "qdrant-shepherd.io/verdict-pod",
		kube.AnnotationSurvivor:      "qdrant-shepherd.io/survivor",
		kube.AnnotationSurvived:      "qdrant-shepherd.io/survived",
		kube.AnnotationVersion:       "qdrant-shepherd.io/version",
		kube.AnnotationRetired:       "qdrant-shepherd.io/retired",
		kube.AnnotationRestored:      "qdrant-shepherd.io/restored",
		kube.AnnotationSpace:         "qdrant-shepherd.io/space",
		kube.AnnotationHold:          "qdrant-shepherd.io/hold",
		kube.AnnotationStopNow:       "qdrant-shepherd.io/stop-now",
		kube.AnnotationHeldStop:      "qdrant-shepherd.io/held-stop",
		kube.AnnotationForcedStop:    "qdrant-shepherd.io/forced-stop",
		kube.AnnotationCertificates:  "qdrant-shepherd.io/certificates",
		kube.AnnotationGrowthRefused: "qdrant-shepherd.io/growth-refused",
		KeyPendingReplacements:       "made",
		KeyReplace:                   "replace",
		KeyUnattended:                "unattended",
		Replacement{"q-1", 1, 12, []string{"a"}, true}.String():                                       `{"pod":"q-1","ordinal":1,"peer":12,"claims":["a"],"unattended":true}`,
		kube.Restored{ID: "a", Set: "s", Term: 2, Commit: 3, Peers: []clusterapi.PeerID{12}}.String(): `{"id":"a","set":"s","term":2,"commit":3,"peers":[12]}`,
		kube.AnnotationPaused:        "qdrant-shepherd.io/paused",
		kube.PeerText(4404843217):    "4404843217",
		kube.PeerText(kube.Founding): "founding",
		KeyMinReplicas:               "minReplicas",
		KeyWhole:                     "whole",
		KeyReason:                    "reason",
		KeyAcceptLoss:                "acceptLoss",
		KeyAcceptOverwrite:           "acceptOverwrite",
		KeyScale:                     "scale",
		ScaleRequest{5, 3}.String():  "5 to 3",
		kube.ForcedStop{Reason: "a", At: time.Unix(7, 0)}.String():                                            "a 7",
		kube.HeldStop{Pod: "u", Reason: "a", Why: "b"}.String():                                               `{"pod":"u","reason":"a","why":"b","at":"0001-01-01T00:00:00Z","until":"0001-01-01T00:00:00Z"}`,
		plan.ShardName{Collection: "a/b", Shard: 3}.String():                                                  "a/b/3",
		start.StartDecision{Verdict: start.WaitLostVolume, Peer: 12, Why: "the volume is empty"}.Annotation(): "wait-lost-volume peer=12: the volume is empty",
		start.StartDecision{Verdict: start.Found, Why: "no claim is marked"}.Annotation():                     "found: no claim is marked",
	} {
		assert.Equal(t, want, name)
	}
	data := map[string]string{"another": "version's"}
	Guard{2, true, "so it is", 3, "a b"}.Write(data)
	assert.Equal(t, map[string]string{"another": "version's", "minReplicas": "2", "whole": "true", "reason": "so it is", "drainable": "3", "deletable": "a b"}, data)
	assert.Equal(t, "qdrant-storage-q-3", kube.Names{StatefulSet: "q"}.Claim(3))
}

// TestAVerdictOfAnotherVersion: the init container of a newer version waits for a reason that this tend does not know.
func TestAVerdictOfAnotherVersion(t *testing.T) {
	t.Parallel()
	for _, verdict := range []string{"wait-new-reason peer=102: no space is left", "wait-new-reason: no space is left", "hold", "", "wait-lost-volume peer=x: ?"} {
		s := wellScene(3)
		s.loseVolume(1)
		s.f.Claims[1].Verdict = verdict
		w, tasks, _ := Goals(s.f, s.State(), Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		assert.Empty(t, w.Lost, verdict)
		assert.Empty(t, tasks, verdict)
		o := Next(s.f, s.State(), Settings{Strategy: plan.Count, ReplaceLostVolumes: true})
		for _, m := range o.Plan.Moves {
			assert.NotEqual(t, clusterapi.PeerID(102), m.From, verdict)
		}
	}
}
