package watch

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

const (
	// deactivateTimeout is below the 30 seconds for which the start script waits for an answer.
	deactivateTimeout = 15 * time.Second
	mostDummiesBytes  = 4 << 20
	// outdatedFile, among the preserved files of a replica, records dummy.outdated.
	outdatedFile = "outdated"
)

// answerDummies answers the start script. Its request has a line COLLECTION/SHARD for each replica. The answer has a line
// verdict=WORD for each, and one line wait=REASON.
func (w *watcher) answerDummies(response http.ResponseWriter, request *http.Request) {
	dummies, err := readDummies(os.DirFS(w.options.Storage), io.LimitReader(request.Body, mostDummiesBytes))
	if err != nil {
		answer(response, http.StatusBadRequest, "wait="+err.Error())
		return
	}
	ctx := request.Context()
	others := w.lookAtOthers(ctx)
	ctx, cancel := context.WithTimeout(ctx, deactivateTimeout)
	defer cancel()
	var verdicts strings.Builder
	wait := ""
	for i, decision := range decideDummies(others, dummies, w.recoveryLimits(ctx)) {
		d := dummies[i]
		if decision.deactivateBy != 0 {
			w.deactivateDummy(ctx, others, d, decision.deactivateBy)
		} else {
			w.abortTransfersFrom(ctx, others, d.name, d.peer)
		}
		fmt.Fprintf(&verdicts, "verdict=%s\n", decision.verdict)
		wait = cmp.Or(wait, decision.wait)
	}
	answer(response, http.StatusOK, verdicts.String()+"wait="+wait)
}

func (w *watcher) recoveryLimits(ctx context.Context) recoveryLimits {
	return recoveryLimits{room: w.room(), version: serverversion.Parse(w.options.ServerVersion), paused: w.paused(ctx)}
}

func (w *watcher) room() plan.Room {
	free, size, err := w.options.Space(w.options.Storage)
	return plan.Room{Known: err == nil, Free: int64(free), Size: int64(size)}
}

// paused is false while the API server does not answer, so that replicas heal without it.
func (w *watcher) paused(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, w.options.AskTimeout)
	defer cancel()
	set, err := w.options.Kubernetes.StatefulSet(ctx)
	return err == nil && set.Paused
}

// lookAtOthers finds the peers without the own server, which would list them.
func (w *watcher) lookAtOthers(ctx context.Context) topology.ClusterState {
	bounded, cancel := context.WithTimeout(ctx, w.options.AskTimeout)
	defer cancel()
	_, _ = w.lookAtKubernetes(bounded) // for the number of pods; it logs its errors
	return w.observe(ctx, &topology.Observer{Timeout: w.options.AskTimeout}, func(reader topology.Reader) topology.Reader { return reader })
}

func readDummies(storage fs.FS, names io.Reader) ([]dummy, error) {
	var dummies []dummy
	lines := bufio.NewScanner(names)
	for lines.Scan() {
		d, err := readDummy(storage, lines.Text())
		if err != nil {
			return nil, fmt.Errorf("reading the damaged replica %q: %w", lines.Text(), err)
		}
		dummies = append(dummies, d)
	}
	return dummies, lines.Err()
}

func readDummy(storage fs.FS, name string) (dummy, error) {
	collection, number, _ := strings.Cut(name, "/")
	id, err := strconv.ParseUint(number, 10, 32)
	if err != nil {
		return dummy{}, err
	}
	// The port needs no key, so only the script's files can say that a replica is damaged.
	flag := path.Join("collections", collection, "shard_"+number)
	if !hasContent(storage, flag+".initializing") && !hasContent(storage, flag+".suspended") {
		return dummy{}, fmt.Errorf("the start script has not written %s.initializing", flag)
	}
	text, err := fs.ReadFile(storage, path.Join("collections", name, "replica_state.json"))
	if err != nil {
		return dummy{}, err
	}
	var stored struct {
		Peer   clusterapi.PeerID                             `json:"this_peer_id"`
		States map[clusterapi.PeerID]clusterapi.ReplicaState `json:"peers"`
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return dummy{}, err
	}
	d := dummy{name: plan.ShardName{Collection: collection, Shard: clusterapi.ShardID(id)}, peer: stored.Peer}
	_, err = fs.Stat(storage, path.Join(preservedDir, name, outdatedFile))
	d.outdated = err == nil
	for _, peer := range slices.Sorted(maps.Keys(stored.States)) {
		d.replicas = append(d.replicas, topology.Replica{Peer: peer, State: stored.States[peer], Points: -1, Bytes: -1})
	}
	return d, nil
}

func hasContent(files fs.FS, name string) bool {
	info, err := fs.Stat(files, name)
	return err == nil && info.Size() > 0
}

// deactivate gets the replica on a peer marked Dead. Qdrant has no call for that, but the target of an aborted transfer
// becomes Dead, and the consensus begins a transfer only from an Active replica. Unlike a write, that touches no other
// shard, and works with any write consistency factor.
func (w *watcher) deactivate(ctx context.Context, p topology.ClusterState, name plan.ShardName, peer, source clusterapi.PeerID) error {
	w.abortTransfersFrom(ctx, p, name, peer)
	member, _ := p.Member(source)
	client := w.options.Client(member.Pod)
	if err := client.ReplicateShard(ctx, name.Collection, name.Shard, source, peer, clusterapi.WALDelta); err != nil {
		return err
	}
	return client.AbortTransfer(ctx, name.Collection, name.Shard, source, peer)
}

func (w *watcher) deactivateDummy(ctx context.Context, p topology.ClusterState, d dummy, twin clusterapi.PeerID) {
	if err := w.deactivate(ctx, p, d.name, d.peer, twin); err != nil {
		w.options.Log.Warn("getting a damaged replica marked Dead", logfield.Shard(d.name.String()), "error", err.Error())
		return
	}
	w.options.Log.Info("a damaged replica is marked Dead, so that the server recovers it", logfield.Shard(d.name.String()))
}

// abortTransfersFrom ends the transfers from a replica that will never send: a Dummy, or one whose server has yet to start.
func (w *watcher) abortTransfersFrom(ctx context.Context, p topology.ClusterState, name plan.ShardName, own clusterapi.PeerID) {
	quorum, _ := p.Quorum()
	other := slices.IndexFunc(p.Members, func(m topology.Member) bool { return m.ID != own && p.Live(m.ID) })
	if !quorum || other < 0 {
		return
	}
	client := w.options.Client(p.Members[other].Pod)
	shard, _ := p.Shard(name.Collection, name.Shard)
	for _, t := range shard.Transfers {
		if t.From != own {
			continue
		}
		if err := client.AbortTransfer(ctx, name.Collection, name.Shard, t.From, t.To); err != nil {
			w.options.Log.Warn("aborting a transfer from a replica that cannot send", logfield.Shard(name.String()), "error", err.Error())
		}
	}
}

// reconcileDummy takes the name of a replica, as COLLECTION/SHARD, whose files are preserved.
func (w *watcher) reconcileDummy(ctx context.Context, p topology.ClusterState, name string) {
	d, err := readDummy(os.DirFS(w.options.Storage), name)
	if err != nil { // it is being recovered, or gone
		return
	}
	decision := decideRunningDummy(p, d, w.recoveryLimits(ctx))
	if decision.outdated && !d.outdated {
		file := path.Join(w.options.Storage, preservedDir, name, outdatedFile)
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			w.options.Log.Warn("recording that a damaged replica may miss writes", logfield.Shard(name), "error", err.Error())
		}
	}
	ctx, cancel := context.WithTimeout(ctx, deactivateTimeout)
	defer cancel()
	if decision.redirectTo != 0 {
		w.redirectTransfers(ctx, p, d, decision.redirectTo)
	}
	if decision.deactivateBy != 0 {
		w.deactivateDummy(ctx, p, d, decision.deactivateBy)
	}
}

// redirectTransfers lets the twin send what the Dummy was asked for. If the receiver asks the Dummy again first, only
// this peer accepts the new transfer. The next call then begins the same one on the others, so all peers see it end.
func (w *watcher) redirectTransfers(ctx context.Context, p topology.ClusterState, d dummy, twin clusterapi.PeerID) {
	w.abortTransfersFrom(ctx, p, d.name, d.peer)
	member, _ := p.Member(twin)
	client := w.options.Client(member.Pod)
	shard, _ := p.Shard(d.name.Collection, d.name.Shard)
	for _, t := range shard.Transfers {
		if t.From != d.peer || !t.Sync { // an aborted move leaves no replica to recover
			continue
		}
		if err := client.ReplicateShard(ctx, d.name.Collection, d.name.Shard, twin, t.To, "wal_delta"); err != nil {
			w.options.Log.Warn("redirecting a transfer from a damaged replica to its twin", logfield.Shard(d.name.String()), "error", err.Error())
		}
	}
}
