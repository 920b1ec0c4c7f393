package start

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// restored reports whether the volume comes from a snapshot and has yet to be adapted.
func restored(s Situation) bool {
	return s.Claim.Restored != nil && s.Claim.Restored.ID != s.Volume.Restored
}

func doesNotFit(s Situation) bool { return mismatch(s) != "" }

// mismatch returns why a restored volume must not be adapted, or "". Each pod adapts its volume alone, so the results agree
// only if all volumes are from the same moment of the consensus.
func mismatch(s Situation) string {
	r, state := s.Claim.Restored, s.Volume.State
	again := ": delete the claims of all pods, and restore them again"
	// A release without shepherd leaves the annotation on its claims.
	used := again + "; if a server has run on them since the restore, remove their annotation " + protocol.AnnotationRestored + " instead, which keeps the data"
	switch {
	case !state.Exists:
		return fmt.Sprintf("claim %s should come from the volume snapshots %s, but its volume is empty%s", s.claimName(), r.Set, again)
	case s.Ordinal >= len(r.Peers) || r.Peers[s.Ordinal] != state.Peer || !slices.Equal(slices.Sorted(maps.Keys(state.Known)), slices.Sorted(slices.Values(r.Peers))):
		return fmt.Sprintf("the volume has the state of peer %s, which is not that of pod %d in the volume snapshots %s%s", state.Peer, s.Ordinal, r.Set, used)
	case state.Term != r.Term || state.Commit != r.Commit:
		return fmt.Sprintf("the consensus on the volume is at term %d and commit %d, but the volume snapshots %s are of term %d and commit %d%s",
			state.Term, state.Commit, r.Set, r.Term, r.Commit, used)
	case s.Replicas < len(r.Peers):
		return fmt.Sprintf("the volume snapshots %s have %d peers, and the StatefulSet has %d pods: set replicas to %[2]d, and scale down when all are ready", r.Set, len(r.Peers), s.Replicas)
	}
	return ""
}

// elsewhere reports whether the peer's stored address names another Service or namespace than this pod's. Its server would
// contact the peers there, and take the place of the peer with its id. An address without a namespace, as the official
// chart writes it, is resolved in the pod's own; during an adoption, the addresses of the other peers have the namespace.
func elsewhere(s Situation) bool {
	stored, own := serviceOf(s.Volume.State.URI), serviceOf(s.URI)
	for _, peer := range slices.Sorted(maps.Keys(s.Volume.State.Known)) {
		if other := serviceOf(s.Volume.State.Known[peer]); len(stored) == 1 && len(other) > 1 && other[0] == stored[0] {
			stored = other
		}
	}
	common := min(len(stored), len(own))
	return !slices.Equal(stored[:common], own[:common])
}

// serviceOf returns the Service and the namespace in a pod's address, as far as it names them.
func serviceOf(uri string) []string {
	parsed, err := url.Parse(uri)
	if err != nil || net.ParseIP(parsed.Hostname()) != nil {
		return nil
	}
	labels := strings.Split(strings.ToLower(parsed.Hostname()), ".")
	return labels[1:min(3, len(labels))]
}

// restore adapts a volume from a snapshot to this release, before any server runs on it. uri returns the address of an
// ordinal. Each step can be repeated, and the last one records that all are done.
func restore(storage string, r protocol.Restored, uri func(ordinal int) string) error {
	err := keepOneCopy(storage)
	if err == nil {
		err = rewriteConsensus(storage, r, uri)
	}
	if err != nil {
		return fmt.Errorf("adapting the restored volume: %w", err)
	}
	return WriteNote(storage, restoredFile, r.ID+"\n")
}

// rewriteConsensus gives all peers their new addresses, and deletes the log of the consensus. The log has the old
// addresses, and a peer that joins later would replay it. The result is the state of a peer that has just received a
// snapshot of the consensus (Persistent::update_from_snapshot), so the leader sends a new peer such a snapshot too.
func rewriteConsensus(storage string, r protocol.Restored, uri func(ordinal int) string) error {
	addresses := map[clusterapi.PeerID]string{}
	for ordinal, peer := range r.Peers {
		addresses[peer] = trimmed(uri(ordinal)) + "/"
	}
	old := struct {
		Addresses map[clusterapi.PeerID]string `json:"peer_address_by_id"`
		Metadata  map[string]json.RawMessage   `json:"cluster_metadata"`
	}{Metadata: map[string]json.RawMessage{}}
	if err := readJSON(filepath.Join(storage, raftFile), &old); err != nil {
		return err
	}
	// A copy beside its source is another cluster, which must not prune the backups of the source.
	if !slices.Equal(serviceOf(old.Addresses[r.Peers[0]]), serviceOf(uri(0))) {
		old.Metadata[clusterapi.IdentityKey] = strconv.AppendQuote(nil, r.ID)
	}
	err := replaceFields(filepath.Join(storage, raftFile), map[string]any{
		"cluster_metadata":     old.Metadata,
		"peer_address_by_id":   addresses,
		"latest_snapshot_meta": map[string]uint64{"term": r.Term, "index": r.Commit},
		"apply_progress_queue": []uint64{r.Commit + 1, r.Commit},
	})
	if err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(filepath.Join(storage, raftLogDir)), syncDir(storage))
}

// keepOneCopy leaves one replica of each shard Active, so that the server copies it to the others. The volumes of a set are
// from slightly different moments. Their replicas would differ for good, and all would count as Active.
func keepOneCopy(storage string) error {
	states, err := fs.Glob(os.DirFS(storage), collectionsDir+"/*/*/replica_state.json")
	if err != nil {
		return err
	}
	for _, state := range states {
		if err := keepOneCopyOf(storage, filepath.Dir(state)); err != nil {
			return err
		}
	}
	return nil
}

// keepOneCopyOf is keepOneCopy for the shard in a directory, which is relative to the volume.
func keepOneCopyOf(storage, shard string) error {
	path := filepath.Join(storage, shard, "replica_state.json")
	var state struct {
		Local bool                                          `json:"is_local"`
		Own   clusterapi.PeerID                             `json:"this_peer_id"`
		Peers map[clusterapi.PeerID]clusterapi.ReplicaState `json:"peers"`
	}
	if err := readJSON(path, &state); err != nil {
		return err
	}
	kept, found := keptCopy(shard, state.Peers)
	if !found || len(state.Peers) == 1 {
		return nil
	}
	if state.Local && state.Own != kept {
		// This flag makes the server discard its copy (shard_initializing_flag_path). It would otherwise ask only for the
		// writes after its last one, and keep those that the kept copy never had.
		if err := writeFile(filepath.Join(storage, filepath.Dir(shard), "shard_"+filepath.Base(shard)+".initializing"), ""); err != nil {
			return err
		}
		// The server would delete these only when the transfer begins, and it asks for none while it is over its quota.
		if err := errors.Join(os.RemoveAll(filepath.Join(storage, shard, "segments")), os.RemoveAll(filepath.Join(storage, shard, "wal"))); err != nil {
			return err
		}
	}
	for peer := range state.Peers {
		if peer != kept {
			state.Peers[peer] = clusterapi.Dead
		}
	}
	return replaceFields(path, map[string]any{"peers": state.Peers})
}

// keptCopy returns the Active replica of a shard that stays. Every peer chooses the same one. The name of the shard spreads
// the choices, so that all peers send copies.
func keptCopy(shard string, replicas map[clusterapi.PeerID]clusterapi.ReplicaState) (clusterapi.PeerID, bool) {
	active := slices.DeleteFunc(slices.Sorted(maps.Keys(replicas)), func(peer clusterapi.PeerID) bool { return replicas[peer] != clusterapi.Active })
	if len(active) == 0 {
		return 0, false
	}
	return active[int64(crc32.ChecksumIEEE([]byte(shard)))%int64(len(active))], true
}

// replaceFields replaces fields of the JSON object in a file, and keeps the others as they are.
func replaceFields(path string, fields map[string]any) error {
	var object map[string]json.RawMessage
	if err := readJSON(path, &object); err != nil {
		return err
	}
	for name, value := range object {
		if _, replaced := fields[name]; !replaced {
			fields[name] = value
		}
	}
	text, err := json.Marshal(fields)
	if err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return writeFile(path, string(text))
}

func readJSON(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, value); err != nil {
		return fmt.Errorf("reading %s: %w", path, err)
	}
	return nil
}
