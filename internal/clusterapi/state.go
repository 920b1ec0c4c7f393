package clusterapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// State is what one peer knows about its own process and all collections, read in one request.
type State struct {
	// PeerID is the id of the answering peer; zero without cluster mode.
	PeerID  PeerID
	Version string
	// Started is the start time of the process; it distinguishes processes on the same volume.
	Started time.Time
	// RecoveryMode is true if the server has loaded no shard: all of them are dummies.
	RecoveryMode bool
	// Quota is nil for a key without access to everything.
	Quota *Quota
	// Commit is that of the peer's consensus.
	Commit uint64
	// Collections are in order of their names.
	Collections []CollectionState
}

// CollectionState is one peer's view of a collection.
type CollectionState struct {
	Name string
	// UUID tells collections of the same name apart: one that was deleted and created again has another one.
	UUID                   string
	ReplicationFactor      int
	ShardNumber            int
	WriteConsistencyFactor int
	// SetsFanOut is true if the collection has a read_fan_out_factor or a read_fan_out_delay_ms.
	SetsFanOut bool
	// MaxTimeout is the longest timeout that strict mode allows, in seconds; 0 if there is no such limit.
	MaxTimeout int
	// Shards are all shards, in order. A shard that has lost its last replica appears only here.
	Shards []ShardID
	// Replicas are in order of shard, then peer.
	Replicas  []Replica
	Transfers []Transfer
	// Resharding is true while a resharding is in progress.
	Resharding bool
	// Unlisted are the shards of which this peer has points, although the consensus gives it no replica.
	Unlisted []ShardID
}

// State returns this peer's state from its telemetry, the only answer with the start time of the process and the
// shards of all collections with their sizes. Level 3 is the lowest level with the shards. The answer may have many
// megabytes, so it is decoded while it arrives and never kept whole.
//
// The server answers only after it has locked each shard, so a peer that recovers a snapshot may take minutes.
func (c *Client) State(ctx context.Context) (State, error) {
	const act = "reading the state"
	body, err := c.open(ctx, act, http.MethodGet, "/telemetry?details_level=3", nil)
	if err != nil {
		return State{}, err
	}
	defer func() { _ = body.Close() }()
	select {
	case decoding <- struct{}{}:
		defer func() { <-decoding }()
	case <-ctx.Done():
		return State{}, fmt.Errorf("%s at %s: %w", act, c.base, ctx.Err())
	}
	state, err := decodeState(io.LimitReader(body, maxTelemetry))
	if err != nil {
		return State{}, fmt.Errorf("%s: decoding the answer of %s: %w", act, c.base, err)
	}
	return state, nil
}

// decoding bounds the answers that are decoded at the same time, and so the memory.
var decoding = make(chan struct{}, 4)

// maxTelemetry bounds the bytes of one answer, of which about a tenth is kept. It is ten times the answer for 5,000
// collections of 3 shards.
const maxTelemetry = 128 << 20

// check returns an error for an answer without some part, for example from a server with another format; otherwise it
// would look like a cluster without data.
func (w *wireState) check() error {
	switch {
	case w.app.Version == "" || w.app.Startup.IsZero():
		return errors.New("the telemetry has no version or no start time of the process")
	case !w.listed || len(w.collections) < w.number:
		return errors.New("the telemetry lacks collections")
	}
	return nil
}

// state completes the decoded telemetry. The id of the answering peer comes after the collections.
func (w *wireState) state() State {
	s := State{
		PeerID: w.peer, Version: w.app.Version, Started: w.app.Startup, RecoveryMode: w.app.Features.RecoveryMode,
		Quota: w.quota, Commit: w.commit, Collections: w.collections,
	}
	for i := range s.Collections {
		c := &s.Collections[i]
		c.Unlisted = unlisted(c.Replicas, s.PeerID)
		for j := range c.Replicas {
			r := &c.Replicas[j]
			// A server without cluster mode does not report its id, but it has only its own replicas.
			r.Local = r.Peer == s.PeerID || s.PeerID == 0
			if !r.Local {
				r.Points, r.Bytes, r.Applied = 0, 0, 0
				r.Dummy, r.Optimizing = false, false
			}
			r.Dummy = r.Dummy || r.Local && s.RecoveryMode
		}
		slices.Sort(c.Shards)
		slices.SortFunc(c.Replicas, func(a, b Replica) int {
			return cmp.Or(cmp.Compare(a.Shard, b.Shard), cmp.Compare(a.Peer, b.Peer))
		})
	}
	slices.SortFunc(s.Collections, func(a, b CollectionState) int { return cmp.Compare(a.Name, b.Name) })
	return s
}

func (w *wireCollection) state() CollectionState {
	var timeout int
	if strict := w.Config.StrictMode; strict.Enabled {
		timeout = strict.MaxTimeout
	}
	return CollectionState{
		Name:                   w.ID,
		UUID:                   w.Config.UUID,
		ReplicationFactor:      w.Config.Params.ReplicationFactor,
		ShardNumber:            w.Config.Params.ShardNumber,
		WriteConsistencyFactor: w.Config.Params.WriteConsistencyFactor,
		SetsFanOut:             w.Config.Params.FanOutFactor != nil || w.Config.Params.FanOutDelay != nil,
		MaxTimeout:             timeout,
		Shards:                 w.Shards.ids,
		Replicas:               w.Shards.replicas,
		Transfers:              w.Transfers,
		Resharding:             len(w.Resharding) > 0,
	}
}

// unlisted takes the replicas as they were decoded: those of a shard are adjacent, and each has the points of the local one.
func unlisted(replicas []Replica, own PeerID) (shards []ShardID) {
	listed := false
	for i, r := range replicas {
		listed = listed || r.Peer == own || own == 0
		if i+1 < len(replicas) && replicas[i+1].Shard == r.Shard {
			continue
		}
		if !listed && r.Points > 0 {
			shards = append(shards, r.Shard)
		}
		listed = false
	}
	return shards
}
