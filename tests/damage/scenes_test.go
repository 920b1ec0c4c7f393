package damage

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// request is what an application sends meanwhile. It may fail.
type request func(context.Context, *pod) error

var requests = map[string]request{
	"nothing":  func(context.Context, *pod) error { return nil },
	"a write":  func(ctx context.Context, p *pod) error { return p.write(ctx, "docs", 1) },
	"an index": func(ctx context.Context, p *pod) error { return p.CreateIndex(ctx, "docs", "n", "integer") },
}

func (p *pod) gets(send request) {
	p.awaitLeader()
	ctx, cancel := context.WithTimeout(p.t.Context(), 20*time.Second)
	defer cancel()
	p.t.Logf("the request to %s: %v", p.name, send(ctx, p))
}

// damageInAPowerCut leaves a third replica Dead, so that it will look for a source.
func (r *release) damageInAPowerCut(file string) {
	if r.replicas == 3 {
		r.leaveBehind(r.pods[2])
	}
	r.cutPower()
	r.pods[0].damage("docs", file)
}

// returnsFirst ends the wait for the twin, after which the most can go wrong.
func returnsFirst(r *release, send request) {
	damaged, third := r.pods[0], r.pods[2]
	r.damageInAPowerCut(fatalFile)
	damaged.start()
	third.start()
	damaged.awaitLog("waiting for at most")
	damaged.startNow()
	third.gets(send)
}

func returnsLast(r *release, send request) {
	r.damageInAPowerCut(fatalFile)
	r.pods[1].start()
	r.pods[2].start()
	r.pods[2].gets(send)
}

// returnsAsSender stops the receiver first, so that the transfer cannot end before the kill.
func returnsAsSender(r *release, send request) {
	sender, receiver := r.pods[0], r.pods[2]
	receiver.kill()
	poll.Eventually(r.t, "a transfer", func(ctx context.Context) error {
		return sender.ReplicateShard(ctx, "docs", 0, sender.id, receiver.id, "stream_records")
	})
	sender.kill()
	sender.damage("docs", fatalFile)
	receiver.start()
	receiver.gets(send)
}

// TestBesideAnIntactTwin: every scene ends with all replicas whole, which is more than plain Qdrant serves, whose damaged
// pod stays down.
func TestBesideAnIntactTwin(t *testing.T) {
	t.Parallel()
	for _, replicas := range []int{2, 3} {
		for order, scene := range map[string]func(*release, request){"first": returnsFirst, "last": returnsLast, "sender": returnsAsSender} {
			for meanwhile, send := range requests {
				t.Run(fmt.Sprintf("%d replicas, %s, %s", replicas, order, meanwhile), func(t *testing.T) {
					t.Parallel()
					r := startRelease(t, 3, replicas, true)
					r.keepReading()
					scene(r, send)
					r.startRest()
					r.requireHealed()
				})
			}
		}
	}
}

func TestOtherScenes(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		peers, replicas int
		withoutShepherd bool
		scene           func(*release)
	}{
		"a cluster of two":               {peers: 2, replicas: 2, scene: allReturnTogether},
		"all return together":            {peers: 3, replicas: 3, scene: allReturnTogether},
		"2 replicas without shepherd":    {peers: 3, replicas: 2, withoutShepherd: true, scene: allReturnTogether},
		"3 replicas without shepherd":    {peers: 3, replicas: 3, withoutShepherd: true, scene: allReturnTogether},
		"2 replicas, different shards":   {peers: 3, replicas: 2, scene: differentShards},
		"3 replicas, different shards":   {peers: 3, replicas: 3, scene: differentShards},
		"the only replica":               {peers: 3, replicas: 1, scene: allAreDamaged},
		"2 replicas, all damaged":        {peers: 3, replicas: 2, scene: allAreDamaged},
		"3 replicas, all damaged":        {peers: 3, replicas: 3, scene: allAreDamaged},
		"the twin is Dead":               {peers: 3, replicas: 2, scene: twinIsDead},
		"a redirection comes too late":   {peers: 3, replicas: 3, scene: redirectionComesTooLate},
		"the Dead twin is not loaded":    {peers: 3, replicas: 2, scene: deadTwinIsNotLoaded},
		"the twin has lost its volume":   {peers: 3, replicas: 2, scene: twinHasLostItsVolume},
		"the consensus had stopped":      {peers: 3, replicas: 2, scene: consensusHadStopped},
		"a snapshot ends the suspension": {peers: 3, replicas: 2, scene: snapshotEndsTheSuspension},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startRelease(t, test.peers, test.replicas, !test.withoutShepherd)
			r.keepReading()
			test.scene(r)
		})
	}
}

func allReturnTogether(r *release) {
	r.pods[0].awaitFlush("docs")
	r.damageInAPowerCut(silentFile)
	r.startRest()
	r.requireHealed()
}

// redirectionComesTooLate: the Dead replica has asked the Dummy first, so only the Dummy's peer accepts the transfer from
// the twin.
func redirectionComesTooLate(r *release) {
	twin, third := r.pods[1], r.pods[2]
	returnsFirst(r, requests["nothing"])
	poll.EventuallyTrue(r.t, "a transfer from the Dummy", func() bool {
		view, _ := third.CollectionCluster(r.t.Context(), "docs")
		return len(view.Transfers) > 0
	})
	err := third.ReplicateShard(r.t.Context(), "docs", 0, twin.id, third.id, "wal_delta")
	require.ErrorContains(r.t, err, "already involved")
	r.startRest()
	r.requireHealed()
}

// differentShards has no majority until the waits run out.
func differentShards(r *release) {
	r.cutPower()
	r.pods[0].damage("docs", fatalFile)
	r.pods[1].damage("other", fatalFile)
	r.startRest()
	r.pods[2].gets(requests["an index"])
	r.requireHealed()
}

// allAreDamaged ends with one pod whose files load again, as after a lack of memory.
func allAreDamaged(r *release) {
	damaged := r.pods[:r.replicas]
	r.cutPower()
	repair := damaged[0].damage("docs", fatalFile)
	for _, p := range damaged[1:] {
		p.damage("docs", fatalFile)
	}
	r.startRest()
	for _, p := range damaged {
		p.startNow()
	}
	r.pods[2].gets(requests["an index"])
	r.requireOnlyDocsFail(damaged...)
	r.awaitStatus("ShardDamaged")

	damaged[0].kill()
	repair()
	r.startRest()
	r.requireHealed()
}

func twinIsDead(r *release) {
	damaged := r.pods[0]
	r.leaveBehind(r.pods[1])
	damaged.kill()
	damaged.damage("docs", fatalFile)
	r.startRest()
	r.continueFromTheDeadTwin()
}

// deadTwinIsNotLoaded: the twin fails at one start only, as on a full disk.
func deadTwinIsNotLoaded(r *release) {
	damaged, twin := r.pods[0], r.pods[1]
	r.leaveBehind(twin)
	damaged.kill()
	damaged.damage("docs", fatalFile)
	repair := twin.damage("docs", fatalFile)
	r.startRest()
	twin.awaitLeader()
	repair()
	require.NoError(r.t, os.Remove(twin.path("storage/collections/docs/shard_0.initializing")))
	twin.kill()
	r.startRest()
	r.continueFromTheDeadTwin()
}

// continueFromTheDeadTwin takes the steps of the page.
func (r *release) continueFromTheDeadTwin() {
	damaged, twin := r.pods[0], r.pods[1]
	r.requireWhole("other", len(r.pods))
	r.requireOnlyDocsFail(damaged)
	r.awaitStatus(fmt.Sprintf("(%s) has a Dead replica of shard 0 with %d points", twin.name, points))

	snapshot, err := twin.StreamShard(r.t.Context(), "docs", 0)
	require.NoError(r.t, err)
	require.NoError(r.t, damaged.UploadShard(r.t.Context(), "docs", 0, snapshot))
	require.NoError(r.t, snapshot.Close())
	twin.kill()
	r.startRest()
	r.requireHealed()
}

func twinHasLostItsVolume(r *release) {
	damaged := r.pods[0]
	r.cutPower()
	damaged.damage("docs", fatalFile)
	damaged.start()
	r.pods[2].start()
	damaged.awaitServer()
	r.requireOnlyDocsFail(damaged)
}

// consensusHadStopped begins with the start of release e13547b, whose Dummy counts as Active.
func consensusHadStopped(r *release) {
	damaged, twin := r.pods[0], r.pods[1]
	r.cutPower()
	damaged.damage("docs", fatalFile)
	damaged.run("qdrant", "QDRANT__STORAGE__HANDLE_COLLECTION_LOAD_ERRORS=true")
	r.pods[2].start()
	r.pods[2].gets(requests["an index"])
	twin.start()
	r.awaitStatus("ConsensusStopped", "tend cannot restart a stopped consensus")

	damaged.kill()
	damaged.start()
	r.continueFromTheDeadTwin()
}

func snapshotEndsTheSuspension(r *release) {
	damaged, third := r.pods[0], r.pods[2]
	returnsFirst(r, requests["nothing"])
	// Which peer leads is open, so the test writes what a snapshot of the leader would.
	const file = "storage/collections/docs/0/replica_state.json"
	states, err := os.ReadFile(damaged.path(file))
	require.NoError(r.t, err)
	damaged.put(file, regexp.MustCompile("ManualRecovery").ReplaceAllString(string(states), "Active"))
	poll.EventuallyTrue(r.t, "a second start", func() bool {
		return regexp.MustCompile("(?s)starts as ManualRecovery.*starts as ManualRecovery").MatchString(damaged.log())
	})
	damaged.awaitLeader()
	third.gets(requests["an index"])
	r.startRest()
	r.requireHealed()
}

func TestASingleServerHasAWayOut(t *testing.T) {
	t.Parallel()
	r := startRelease(t, 1, 1, false)
	p := r.pods[0]
	p.awaitFlush("docs")
	p.kill()
	p.damage("docs", silentFile)
	p.start()
	p.awaitLeader()
	r.requireOnlyDocsFail(p)

	step := regexp.MustCompile(`-c qdrant -- (mv .*) && kubectl delete pod`).FindStringSubmatch(p.log())
	require.NotNil(t, step)
	move := exec.CommandContext(t.Context(), "bash", "-c", step[1])
	move.Dir = p.home
	require.NoError(t, move.Run())
	p.kill()
	p.start()
	p.awaitLeader()
	require.NoError(t, p.write(t.Context(), "docs", points))
	r.requireHealed()

	p.awaitFlush("docs")
	p.kill()
	require.NoError(t, os.Remove(p.path("storage/collections/docs/config.json")))
	p.start()
	r.requireServed("other")
	assert.NotEmpty(t, p.glob("storage/.shepherd/unreadable/docs.*/0/segments/*"))
}
