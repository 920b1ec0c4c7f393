package protocol

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// TestWhatOtherVersionsRead has what this version writes for other processes, letter by letter: during an upgrade or a
// rollback of the chart, tend, the sidecars, the init containers and the guard are of different versions. A name or a
// text in here is never changed; what is new gets a new name, which older versions ignore.
func TestWhatOtherVersionsRead(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		AnnotationPeer:          "qdrant-shepherd.io/peer-id",
		AnnotationDrained:       "qdrant-shepherd.io/drained",
		AnnotationStarts:        "qdrant-shepherd.io/starts",
		AnnotationVerdict:       "qdrant-shepherd.io/verdict",
		AnnotationVerdictPod:    "qdrant-shepherd.io/verdict-pod",
		AnnotationSurvivor:      "qdrant-shepherd.io/survivor",
		AnnotationSurvived:      "qdrant-shepherd.io/survived",
		AnnotationVersion:       "qdrant-shepherd.io/version",
		AnnotationRetired:       "qdrant-shepherd.io/retired",
		AnnotationRestored:      "qdrant-shepherd.io/restored",
		AnnotationSpace:         "qdrant-shepherd.io/space",
		AnnotationHold:          "qdrant-shepherd.io/hold",
		AnnotationStopNow:       "qdrant-shepherd.io/stop-now",
		AnnotationHeldStop:      "qdrant-shepherd.io/held-stop",
		AnnotationForcedStop:    "qdrant-shepherd.io/forced-stop",
		AnnotationCertificates:  "qdrant-shepherd.io/certificates",
		AnnotationGrowthRefused: "qdrant-shepherd.io/growth-refused",
		KeyPendingReplacements:  "made",
		KeyReplace:              "replace",
		KeyUnattended:           "unattended",
		Replacement{"q-1", 1, 12, []string{"a"}, true}.String():                                  `{"pod":"q-1","ordinal":1,"peer":12,"claims":["a"],"unattended":true}`,
		Restored{ID: "a", Set: "s", Term: 2, Commit: 3, Peers: []clusterapi.PeerID{12}}.String(): `{"id":"a","set":"s","term":2,"commit":3,"peers":[12]}`,
		AnnotationPaused:       "qdrant-shepherd.io/paused",
		AnnotationMutePeers:    "qdrant-shepherd.io/mute-peers-v1",
		AnnotationLostPeers:    "qdrant-shepherd.io/lost-peers-v1",
		AnnotationUncleanStart: "qdrant-shepherd.io/unclean-start",
		KeyProxyEvicted:        "proxyEvicted",
		OpinionPath:            "/opinion/v1",
		LostPeers{Pod: "u", Ordinals: []int{2}}.String(): `{"pod":"u","ordinals":[2]}`,
		AnnotationLoneWrites:                             "qdrant-shepherd.io/lone-writes-v1",
		AnnotationLoneWritesCleared:                      "qdrant-shepherd.io/lone-writes-cleared",
		KeyCancelledOptimizations:                        "cancelledOptimizations.v1",
		PeerText(4404843217):                             "4404843217",
		PeerText(Founding):                               "founding",
		KeyMinReplicas:                                   "minReplicas",
		KeyWhole:                                         "whole",
		KeyReason:                                        "reason",
		KeyAcceptLoss:                                    "acceptLoss",
		KeyAcceptOverwrite:                               "acceptOverwrite",
		KeyScale:                                         "scale",
		ScaleRequest{5, 3}.String():                      "5 to 3",
		ForcedStop{Reason: "a", At: time.Unix(7, 0)}.String():                                     "a 7",
		HeldStop{Pod: "u", Reason: "a", Why: "b"}.String():                                        `{"pod":"u","reason":"a","why":"b","at":"0001-01-01T00:00:00Z","until":"0001-01-01T00:00:00Z"}`,
		plan.ShardName{Collection: "a/b", Shard: 3}.String():                                      "a/b/3",
		StartDecision{Verdict: WaitLostVolume, Peer: 12, Why: "the volume is empty"}.Annotation(): "wait-lost-volume peer=12: the volume is empty",
		StartDecision{Verdict: Found, Why: "no claim is marked"}.Annotation():                     "found: no claim is marked",
	} {
		assert.Equal(t, want, name)
	}
	data := map[string]string{"another": "version's"}
	Guard{2, true, "so it is", 3, "a b"}.Write(data)
	assert.Equal(t, map[string]string{"another": "version's", "minReplicas": "2", "whole": "true", "reason": "so it is", "drainable": "3", "deletable": "a b"}, data)
}

func TestMadeIsReadAsItIsWritten(t *testing.T) {
	t.Parallel()
	made := plan.PendingReplacements{
		{Collection: "a/b c", Shard: 3}: {11: 12, 12: 14},
		{Collection: "a", Shard: 0}:     {7: 8},
	}
	text := "a/0 7 8\na/b c/3 11 12\na/b c/3 12 14\n"
	assert.Equal(t, text, FormatPendingReplacements(made))
	assert.Equal(t, made, ParsePendingReplacements(text+"\nno shard 1 2\na/1 x 2\na/1 2\n"))
}

func TestParseScale(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]ScaleRequest{
		"5 to 3": {5, 3}, "": {}, "3": {}, "3 to 5": {}, "3 to 3": {}, "3 to 0": {}, "3 to -1": {}, "many to few": {},
	} {
		assert.Equal(t, want, ParseScale(text), text)
	}
}

func TestRecent(t *testing.T) {
	t.Parallel()
	now := time.Now().Truncate(time.Second)
	at := func(ago time.Duration) string { return now.Add(-ago).Format(time.RFC3339) }
	assert.Equal(t, []string{at(23 * time.Hour), "garbage", at(-time.Hour)}, UnattendedInLastDay(strings.Join([]string{at(24 * time.Hour), at(23 * time.Hour), "garbage", at(-time.Hour)}, "\n"), now))
}

func TestLosses(t *testing.T) {
	t.Parallel()
	shards, unread := ParseLosses(" c/0 \n\na/b/12\nc\n/3\nc/-1\nc/x\n")
	assert.Equal(t, map[plan.ShardName]bool{{Collection: "c"}: true, {Collection: "a/b", Shard: 12}: true}, shards)
	assert.Equal(t, []string{"c", "/3", "c/-1", "c/x"}, unread)
	assert.Equal(t, "c\nother/1\n", WithoutLosses("c/0\nc\nother/1\n", map[plan.ShardName]bool{{Collection: "c"}: true}))
	rapid.Check(t, func(t *rapid.T) {
		shards := rapid.MapOf(rapid.Custom(func(t *rapid.T) plan.ShardName {
			return plan.ShardName{
				Collection: rapid.StringMatching(`[a-z/.-]{1,8}`).Draw(t, "collection"), Shard: clusterapi.ShardID(rapid.Uint32().Draw(t, "shard")),
			}
		}), rapid.Just(true)).Draw(t, "shards")
		again, unread := ParseLosses(strings.Join(ShardNames(shards), "\n"))
		assert.Equal(t, shards, again)
		assert.Empty(t, unread)
	})
}

func TestDecisionV1Opens(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/decision.v1.json")
	require.NoError(t, err)
	shard := plan.ShardName{Collection: "c", Shard: 1}
	want := Decision{
		At: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), Requests: 7, Held: "paused",
		Leaving: map[clusterapi.PeerID]bool{103: true}, Lost: map[clusterapi.PeerID]bool{104: true},
		Moves:   []plan.Move{{Kind: plan.MoveShard, Shard: shard, From: 103, To: 101, Bytes: 9, Why: plan.WhyDrain}},
		Blocked: []plan.Block{{Shard: shard, Peer: 103, Cause: "no-room"}},
		Notes:   []Note{{Reason: "Scaling", Text: "scaling down", Warning: true}},
	}
	assert.Equal(t, want, ParseDecision(string(text)))
	assert.Equal(t, want, ParseDecision(want.String()))
}
