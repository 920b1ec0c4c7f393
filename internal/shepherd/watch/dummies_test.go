package watch

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

var (
	noRoom = recoveryLimits{room: plan.Room{Known: true}}
	older  = recoveryLimits{version: serverversion.Parse("1.18.3")}
)

func damagedVolume(twin clusterapi.ReplicaState) fstest.MapFS {
	return fstest.MapFS{
		"collections/c/shard_0.initializing": {Data: []byte("a reason")},
		"collections/c/0/replica_state.json": {Data: []byte(`{"this_peer_id":1001,"peers":{"1001":"Active","1002":"` + twin + `"}}`)},
	}
}

func TestDecideDummies(t *testing.T) {
	t.Parallel()
	with := func(states ...clusterapi.ReplicaState) *fixture { return newFixture(3).shard(0, states...) }
	saysActive := func(v *topology.View) { v.State.Collections[0].Replicas[0].State = active }
	for name, test := range map[string]struct {
		cluster      *fixture
		storedTwin   clusterapi.ReplicaState
		limits       recoveryLimits
		outdated     bool
		verdict      dummyVerdict
		wait         string
		deactivateBy clusterapi.PeerID
	}{
		"an Active twin":            {cluster: with(active, active), verdict: startSuspended, wait: "yet to mark", deactivateBy: id(1)},
		"one of two is Dead":        {cluster: with(active, dead, active), verdict: startSuspended, wait: "yet to mark", deactivateBy: id(2)},
		"marked Dead":               {cluster: with(dead, active), verdict: startDead},
		"Dead in one view":          {cluster: with(dead, active).change(2, saysActive), verdict: startSuspended, wait: "disagree"},
		"Dead without a majority":   {cluster: with(dead, active).down(2), verdict: startSuspended, wait: "not a majority"},
		"Dead beside a damaged one": {cluster: with(dead, active).dummy(1, 0), verdict: startSuspended},
		"the twin is absent":        {cluster: with(active, active).down(1), verdict: startSuspended, wait: "may return"},
		"the twin does not report":  {cluster: with(active, active).change(1, unreported), verdict: startSuspended, wait: "may return"},
		"the twin is Dead":          {cluster: with(active, dead), verdict: startAsLast},
		"the twin is damaged":       {cluster: with(active, active).dummy(1, 0), verdict: startAsLast},
		"nobody answers":            {cluster: with().down(1, 2), storedTwin: active, verdict: startSuspended, wait: "may return"},
		"nobody could help":         {cluster: with().down(1, 2), storedTwin: dead, verdict: startAsLast},
		"a cluster of two":          {cluster: newFixture(2).shard(0, active, active), verdict: startSuspended},
		"the shard is deleted":      {cluster: with(), storedTwin: active, verdict: startSuspended},
		"a rollback":                {cluster: with(dead, active).version(1, "1.19.0", 0).version(2, "1.19.0", 0), limits: older, verdict: startSuspended},
		"a damaged twin has served": {cluster: with(active, active).dummy(1, 0), outdated: true, verdict: startSuspended},
		"no room":                   {cluster: with(dead, active), limits: noRoom, verdict: startSuspended},
		"a pause":                   {cluster: with(active, active), limits: recoveryLimits{paused: true}, verdict: startSuspended},
	} {
		volume := damagedVolume(test.storedTwin)
		if test.outdated {
			volume[".shepherd/damaged/c/0/outdated"] = &fstest.MapFile{}
		}
		dummies, err := readDummies(volume, strings.NewReader("c/0\n"))
		require.NoError(t, err)
		got := decideDummies(test.cluster.down(0).draw(), dummies, test.limits)[0]
		assert.Equal(t, test.verdict, got.verdict, name)
		assert.Equal(t, test.deactivateBy, got.deactivateBy, name)
		assert.Contains(t, got.wait, test.wait, name)
		assert.Equal(t, test.wait == "", got.wait == "", name)
	}
}

func TestOnlyTheScriptCanCallAReplicaDamaged(t *testing.T) {
	t.Parallel()
	volume := damagedVolume(active)
	volume["collections/c/shard_0.initializing"].Data = nil // the server's own flag
	_, err := readDummies(volume, strings.NewReader("c/0\n"))
	assert.ErrorContains(t, err, "the start script has not written")
}

func TestDecideRunningDummy(t *testing.T) {
	t.Parallel()
	asked := func(twin clusterapi.ReplicaState) *fixture {
		return newFixture(3).shard(0, active, twin, clusterapi.Recovery).change(2, func(v *topology.View) {
			v.State.Collections[0].Transfers = []clusterapi.Transfer{{From: id(0), To: id(2)}}
		})
	}
	idle := func() *fixture { return newFixture(3).shard(0, active, active, dead).dummy(0, 0) }
	missedAnAbort := func(v *topology.View) { v.State.Collections[0].Replicas[2].State = clusterapi.Recovery }
	left, deactivated := runningDummy{outdated: true}, runningDummy{outdated: true, deactivateBy: id(1)}
	redirected := runningDummy{outdated: true, redirectTo: deactivated.deactivateBy}
	for name, test := range map[string]struct {
		cluster *fixture
		limits  recoveryLimits
		want    runningDummy
	}{
		"it is asked for the shard": {cluster: asked(active).dummy(0, 0), want: redirected},
		"its peer disagrees":        {cluster: idle().change(0, missedAnAbort), want: deactivated},
		"it is asked, without room": {cluster: asked(active).dummy(0, 0), limits: noRoom, want: redirected},
		"no room":                   {cluster: idle().change(0, missedAnAbort), limits: noRoom, want: left},
		"a pause":                   {cluster: asked(active).dummy(0, 0), limits: recoveryLimits{paused: true}, want: left},
		"nobody has asked":          {cluster: idle(), want: left},
		"an intact source":          {cluster: asked(active)},
		"the twin is Dead":          {cluster: asked(dead).dummy(0, 0)},
		"the twin is absent":        {cluster: asked(active).dummy(0, 0).down(1)},
		"the twin is damaged":       {cluster: asked(active).dummy(0, 0).dummy(1, 0)},
	} {
		own := dummy{name: plan.ShardName{Collection: "c"}, peer: id(0)}
		assert.Equal(t, test.want, decideRunningDummy(test.cluster.draw(), own, test.limits), name)
	}
}
