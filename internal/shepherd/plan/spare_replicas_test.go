package plan

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// withSpareGoal draws a collection with a write consistency factor, and allows three replicas.
func withSpareGoal(t *testing.T, members, collection string, consistency int) (topology.ClusterState, Goal) {
	t.Helper()
	p := drawn(t, members, collection)
	p.Collections[0].WriteConsistencyFactor = consistency
	goal := goalOf(p)
	goal.Search = SearchGoal{MayAdd: true, Memory: 1 << 20}
	goal.SparesUpTo = 3
	return p, goal
}

func TestWhichShardsGetSpareReplicas(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		members, collection string
		consistency         int
		want                []string
	}{
		"two of two":               {"1 2 3", "a/2: 1,2", 2, []string{"spare a/0: copy 1>3"}},
		"one replica":              {"1 2 3", "a/1: 1", 2, []string{"spare a/0: copy 1>2", "spare a/0: copy 2>3"}},
		"more peers":               {"1 2 3 4 5", "a/2: 1,2", 2, []string{"spare a/0: copy 1>3"}},
		"two peers":                {"1 2", "a/2: 1,2", 2, []string{}},
		"one of two peers":         {"1 2", "a/1: 1", 2, []string{}},
		"a consistency of 3":       {"1 2 3 4", "a/1: 1", 3, []string{}},
		"a consistency of 1":       {"1 2 3", "a/1: 1", 1, []string{}},
		"one of two":               {"1 2 3", "a/2: 1,2", 1, []string{}},
		"two of three":             {"1 2 3 4", "a/3: 1,2,3", 2, []string{}},
		"beyond the default":       {"1 2 3 4", "a/3: 1,2,3", 3, []string{}},
		"it has its spare replica": {"1 2 3 4", "a/2: 1,2,3", 2, []string{}},
		"a shard key":              {"1 2 3", "a/2: k@1,2", 2, []string{}},
		"a smoke test":             {"1 2 3", "shepherd-check-a/2: 1,2", 2, []string{}},
		"a Dead replica":           {"1 2 3", "a/2: 1,2d", 2, []string{}},
		"peers disagree":           {"1 2 3", "a/2: 1,2~", 2, []string{}},
		"a repair comes first":     {"1 2 3", "a/2: 1", 2, []string{"repair a/0: copy 1>2"}},
	} {
		p, goal := withSpareGoal(t, c.members, c.collection, c.consistency)
		goal.DropSurplus = true
		made := Make(p, goal)
		assert.Equal(t, c.want, lines(made.Moves), name)
		assert.Empty(t, made.Unfit, name)
	}
}

func TestASpareReplicaThatIsNotAddedBlocksNothing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(*Goal)
		unfit  bool
	}{
		"little memory":          {func(g *Goal) { g.Search.Memory = 150 }, true},
		"a full peer":            {func(g *Goal) { g.Full = peers(3) }, true},
		"little disk":            {func(g *Goal) { g.Room = map[clusterapi.PeerID]Room{3: {Known: true, Free: 250, Size: 1000}} }, true},
		"a peer that has failed": {func(g *Goal) { g.Avoid = map[ShardName]map[clusterapi.PeerID]bool{searched: peers(3)} }, false},
		"it is turned off":       {func(g *Goal) { g.SparesUpTo = 0 }, false},
		"it is named":            {func(g *Goal) { g.SparesExcept = []string{"a"} }, false},
		"a backup or a rollout":  {func(g *Goal) { g.Search.MayAdd = false }, false},
		"replicas that differ":   {func(g *Goal) { g.Differing = map[ShardName]bool{searched: true} }, false},
	} {
		for _, collection := range []string{"a/1: 1", "a/2: 1,2"} {
			p, goal := withSpareGoal(t, "1 2 3", collection, 2)
			c.change(&goal)
			made := Make(p, goal)
			assert.Empty(t, made.Moves, name)
			assert.Empty(t, made.Blocked, name)
			assert.Equal(t, c.unfit, len(made.Unfit) == 1, name)
			whole, _ := p.Whole()
			assert.True(t, whole, name)
		}
	}
}

func TestOutgrownSpareReplicasAreReportedAndStay(t *testing.T) {
	t.Parallel()
	p, goal := withSpareGoal(t, "1 2 3", "a/2: 1,2,3", 2)
	assert.Empty(t, Make(p, goal).Outgrown)
	goal.Search.Memory = 110
	made := Make(p, goal)
	assert.Equal(t, []string{"a"}, made.Outgrown)
	assert.Empty(t, made.Moves)

	goal.SparesExcept = []string{"a"}
	made = Make(p, goal)
	assert.Empty(t, made.Outgrown)
	assert.Empty(t, made.Moves)
	goal.DropSurplus = true
	assert.Len(t, Make(p, goal).Moves, 1, "the remedy of the note")

	p, goal = withSpareGoal(t, "1 2 3", "a/3: 1,2,3", 2)
	goal.Search.Memory = 110
	assert.Empty(t, Make(p, goal).Outgrown, "it has asked for three")
}

func TestSpareReplicasNeedNoMemoryLimit(t *testing.T) {
	t.Parallel()
	p, goal := withSpareGoal(t, "1 2 3", "a/2: 1,2", 2)
	goal.Search.Memory = 0
	assert.Equal(t, []string{"spare a/0: copy 1>3"}, lines(Make(p, goal).Moves))
}

func TestWhichSpareReplicasAreDropped(t *testing.T) {
	t.Parallel()
	failed := func(g *Goal) { g.Avoid = map[ShardName]map[clusterapi.PeerID]bool{searched: peers(3)} }
	full := func(g *Goal) { g.Full, g.Relieve = peers(3), peers(3) }
	leavesFullPeers := func(g *Goal) { g.Leaving, g.Running, g.Full = peers(3), peers(3), peers(4) }
	copies := func(g *Goal) { g.Received = []Received{{Shard: searched, From: 1, To: 3, Stage: Copying}} }
	drains := func(g *Goal) { g.Leaving, g.Running = peers(4), peers(4) }
	for name, c := range map[string]struct {
		collection string
		change     func(*Goal)
		want       []string
	}{
		"a failed transfer":           {"a/2: 1,2,3d", failed, []string{"spare a/0: drop 3"}},
		"a transfer":                  {"a/2: 1,2,3p+3", copies, []string{}},
		"a transfer in a scale-down":  {"a/2: 1,2,3p+3", func(g *Goal) { copies(g); drains(g) }, []string{"spare a/0: drop 3"}},
		"a recovery in a scale-down":  {"a/2: 1,2,3p+3", drains, []string{}},
		"it has recovered":            {"a/2: 1,2,3", failed, []string{}},
		"the factor needs it":         {"a/2: 1,3d", failed, []string{}},
		"another one is Dead too":     {"a/2: 1,2d,3d", failed, []string{}},
		"its peer could not load it":  {"a/2: 1,2,3y", failed, []string{}},
		"Dead after a restart":        {"a/2: 1,2,3d", func(*Goal) {}, []string{}},
		"Dead on a full peer":         {"a/2: 1,2,3d", full, []string{"repair a/0: drop 3"}},
		"a drain that finds no room":  {"a/2: 1,2,3", leavesFullPeers, []string{"drain a/0: drop 3"}},
		"a declared third one failed": {"a/3: 1,2,3d", failed, []string{}},
	} {
		p, goal := withSpareGoal(t, "1 2 3 4", c.collection, 2)
		c.change(&goal)
		made := Make(p, goal)
		assert.Equal(t, c.want, lines(made.Moves), name)
		assert.Empty(t, made.Blocked, name)
	}
}

func TestSpareReplicasMakeRoomForARepair(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		free int64
		want []string
	}{
		"there is room":              {2000, []string{"repair b/0: copy 1>3"}},
		"there is room without them": {500, []string{"spare a/0: drop 3"}},
		"their room is not enough":   {10, []string{}},
	} {
		p := drawn(t, "1 2 3", "a/2: 1,2,3", "b/3: 1*500,2*500")
		p.Collections[0].WriteConsistencyFactor = 2
		goal := goalOf(p)
		goal.SparesUpTo = 3
		goal.Room = map[clusterapi.PeerID]Room{3: {Known: true, Free: c.free, Size: 1000}}
		assert.Equal(t, c.want, lines(Make(p, goal).Moves), name)
	}
}

func TestSpareReplicasGoOnlyWhereTheirRoomHelps(t *testing.T) {
	t.Parallel()
	tight, wide := Room{Known: true, Free: 500, Size: 1000}, Room{Known: true, Free: 2000, Size: 4000}
	emptied := Room{Known: true, Free: 500, Size: 1000, Freed: 100}
	for name, c := range map[string]struct {
		spares, waiting string
		room            map[clusterapi.PeerID]Room
		want            []string
	}{
		"on the peer that recreates a replica": {"a/2: 1,3,4", "b/3: 1*500,2*500,3y", map[clusterapi.PeerID]Room{3: tight, 4: wide}, []string{"spare a/0: drop 3"}},
		"not on a peer that has room":          {"a/2: 1,2,4", "b/3: 1*500,2*500,3y", map[clusterapi.PeerID]Room{3: tight, 4: wide}, []string{}},
		"on one of two peers":                  {"a/1: 1,3,4", "b/3: 1*500,2*500", map[clusterapi.PeerID]Room{3: tight, 4: tight}, []string{"spare a/0: drop 3"}},
		"not before the first is measured":     {"a/1: 1,4", "b/3: 1*500,2*500", map[clusterapi.PeerID]Room{3: emptied, 4: tight}, []string{}},
	} {
		p := drawn(t, "1 2 3 4", c.spares, c.waiting)
		p.Collections[0].WriteConsistencyFactor = 2
		goal := goalOf(p)
		goal.SparesUpTo = 3
		goal.Room, goal.Recreate = c.room, peers(3)
		assert.Equal(t, c.want, lines(Make(p, goal).Moves), name)
	}
}

func TestATemporaryReplicaIsNoSpareOne(t *testing.T) {
	t.Parallel()
	p, goal := withSpareGoal(t, "1 2 3 4", "a/1: 1,2p+2", 2)
	goal.Leaving, goal.Running = peers(4), peers(4)
	goal.Received = []Received{{Shard: searched, From: 1, To: 2, Stage: Copying}}
	assert.Equal(t, []string{"spare a/0: drop 2"}, lines(Make(p, goal).Moves), "the control")

	goal.Temporaries = []Temporary{{Shard: searched, From: 1, To: 2}}
	assert.Empty(t, Make(p, goal).Moves)
}
