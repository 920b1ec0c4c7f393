package ledger

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Peer is a member of the cluster that Judge reads.
type Peer struct {
	// Name is what messages call it, such as the name of its pod.
	Name   string
	Client *clusterapi.Client
}

// Judge stops the ledger and compares its record with every replica. The peers must be all peers of the cluster: a
// replica that cannot be read is a problem of the verdict.
//
// It reads each replica separately, through the endpoint that reads only the copy of a shard on the answering peer.
// An ordinary read does not work: a peer forwards it to another one if its own replica is behind. A read with
// consistency All does not work either: it omits points on which replicas differ, without saying which one is wrong,
// and fails if one replica is dead. After that it reads the whole collection from each peer as clients do, which also
// finds a peer that has lost the connection to the others.
//
// It repeats a bad verdict until Config.Settle is over.
func (l *Ledger) Judge(ctx context.Context, peers []Peer) Verdict {
	l.Stop()
	return l.JudgeRestored(ctx, peers, time.Now(), time.Now())
}

// JudgeRestored is Judge for peers that hold a copy which was taken between two times. They must have every write that
// was acknowledged before the first time, and none that was sent after the second.
func (l *Ledger) JudgeRestored(ctx context.Context, peers []Peer, started, ended time.Time) Verdict {
	report := l.Stop()
	record := slices.Clone(l.stream.record)
	for _, w := range l.writers {
		record = append(record, w.writes...)
	}
	var writes []Write
	for _, write := range record {
		if write.ended.After(started) {
			write.Outcome = Unknown
		}
		switch {
		case write.sent.After(ended):
		case write.ID >= l.config.firstBlock():
			writes = append(writes, writesOfPoints(write.Write)...)
		default:
			writes = append(writes, write.Write)
		}
	}
	deadline := time.Now().Add(l.config.Settle)
	for {
		verdict := l.judgeOnce(ctx, writes, peers)
		verdict.Report = report
		if verdict.OK() || time.Now().After(deadline) {
			return verdict
		}
		select {
		case <-ctx.Done():
			return verdict
		case <-time.After(time.Second):
		}
	}
}

func (l *Ledger) judgeOnce(ctx context.Context, writes []Write, peers []Peer) Verdict {
	var replicas []ReplicaValues
	var answers []PeerValues
	var problems []string
	known := map[clusterapi.Replica]bool{} // what any peer believes to exist
	read := map[clusterapi.PeerID]bool{}
	for _, peer := range peers {
		cluster, err := peer.Client.CollectionCluster(ctx, l.config.Collection)
		if err != nil {
			problems = append(problems, fmt.Sprintf("peer %s: %v", peer.Name, err))
			continue
		}
		read[cluster.PeerID] = true
		for _, replica := range cluster.Replicas {
			known[clusterapi.Replica{Shard: replica.Shard, Peer: replica.Peer}] = true
			if !replica.State.Readable() {
				problems = append(problems, fmt.Sprintf("peer %s says that shard %d on peer %d is %s", peer.Name, replica.Shard, replica.Peer, replica.State))
			}
			if !replica.Local || !replica.State.Readable() {
				continue
			}
			values, err := l.scroll(ctx, func(ctx context.Context, request clusterapi.ScrollRequest) (clusterapi.Page, error) {
				return peer.Client.ScrollReplica(ctx, l.config.Collection, replica.Shard, request)
			})
			if err != nil {
				problems = append(problems, fmt.Sprintf("peer %s: %v", peer.Name, err))
				continue
			}
			replicas = append(replicas, ReplicaValues{Peer: peer.Name, Shard: uint32(replica.Shard), Values: values})
		}
		values, err := l.scroll(ctx, func(ctx context.Context, request clusterapi.ScrollRequest) (clusterapi.Page, error) {
			return peer.Client.Scroll(ctx, l.config.Collection, request)
		})
		if err != nil {
			problems = append(problems, fmt.Sprintf("peer %s: %v", peer.Name, err))
			continue
		}
		answers = append(answers, PeerValues{Peer: peer.Name, Values: values})
	}
	for replica := range known {
		if !read[replica.Peer] {
			problems = append(problems, fmt.Sprintf("shard %d has a replica on peer %d, which was not read", replica.Shard, replica.Peer))
		}
	}
	slices.Sort(problems)
	verdict := judge(writes, replicas, answers)
	verdict.Problems = problems
	return verdict
}

// scroll reads all ids of the ledger.
func (l *Ledger) scroll(ctx context.Context, page pager) (map[uint64]Value, error) {
	values := map[uint64]Value{}
	if l.config.FirstIDs {
		if err := l.scrollRange(ctx, page, 0, firstIDs, values); err != nil {
			return nil, err
		}
	}
	return values, l.scrollRange(ctx, page, l.config.first(), l.config.first()+firstID, values)
}

type pager func(context.Context, clusterapi.ScrollRequest) (clusterapi.Page, error)

func (l *Ledger) scrollRange(ctx context.Context, page pager, from, below uint64, values map[uint64]Value) error {
	for next := (&clusterapi.PointID{Num: from}); next != nil; {
		got, err := page(ctx, clusterapi.ScrollRequest{Offset: next, Limit: int(min(1000, below-from)), WithPayload: true, WithVector: true}) //nolint:gosec // at most 1000
		if err != nil {
			return err
		}
		for _, point := range got.Points {
			if point.ID.Num >= below {
				return nil
			}
			value, err := l.valueOf(point)
			if err != nil {
				return fmt.Errorf("reading point %s: %w", point.ID, err)
			}
			values[point.ID.Num] = value
		}
		next = got.Next
	}
	return nil
}

func (l *Ledger) valueOf(point clusterapi.Point) (Value, error) {
	var seq uint64
	var vector []float32
	if raw, present := point.Payload[sequenceField]; present {
		if err := json.Unmarshal(raw, &seq); err != nil {
			return Value{}, fmt.Errorf("decoding its sequence number: %w", err)
		}
	}
	if err := json.Unmarshal(point.Vector, &vector); err != nil {
		return Value{}, fmt.Errorf("decoding its vector: %w", err)
	}
	if point.ID.Num >= l.config.firstBlock() {
		return l.config.blockValue(point.ID.Num, point.Payload, vector), nil
	}
	if point.ID.Num >= l.config.firstOfStream() || point.ID.Num < firstIDs {
		return l.config.streamValue(point.ID.Num, point.Payload, vector), nil
	}
	return Value{Seq: seq, Torn: len(point.Payload) != 1 || !sameVector(vector, l.config.vectorAt(point.ID.Num, seq))}, nil
}
