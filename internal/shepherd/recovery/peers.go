package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// peers asks the peers during one round. The messages are in Qdrant's lib/api/src/grpc/proto.
type peers struct {
	cluster clusterapi.Cluster
	call    func(ctx context.Context, uri, method string, message []byte) ([]grpcwire.Field, error)
	// silent has the error of each peer that gave no answer, so that a dead node costs one timeout, and not one for each shard.
	silent sync.Map
}

func (p *peers) ask(ctx context.Context, peer clusterapi.PeerID, method string, request ...grpcwire.Field) ([]grpcwire.Field, error) {
	if err, silent := p.silent.Load(peer); silent {
		return nil, err.(error)
	}
	i := slices.IndexFunc(p.cluster.Peers, func(listed clusterapi.Peer) bool { return listed.ID == peer })
	if i < 0 {
		return nil, fmt.Errorf("the server has no address of peer %s", peer)
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := p.call(ctx, p.cluster.Peers[i].URI, method, grpcwire.Encode(request...))
	if err == nil {
		return answer, nil
	}
	err = fmt.Errorf("peer %s: %w", peer, err)
	if _, answered := errors.AsType[*clusterapi.Error](err); !answered && method != clocksMethod {
		p.silent.Store(peer, err)
	}
	return nil, err
}

const (
	healthMethod = "/qdrant.Qdrant/HealthCheck"
	commitMethod = "/qdrant.QdrantInternal/GetConsensusCommit"
	clocksMethod = "/qdrant.CollectionsInternal/GetShardRecoveryPoint"
)

func (p *peers) version(ctx context.Context, peer clusterapi.PeerID) (string, error) {
	const versionField = 2
	answer, err := p.ask(ctx, peer, healthMethod)
	return string(grpcwire.Get(answer, versionField).Bytes), err
}

func (p *peers) commit(ctx context.Context, peer clusterapi.PeerID) (uint64, error) {
	const commitField = 1
	answer, err := p.ask(ctx, peer, commitMethod)
	return grpcwire.Get(answer, commitField).Integer, err
}

// clocks returns those from which a delta would begin: for a replica that is not Active, the ones that it had before.
func (p *peers) clocks(ctx context.Context, peer clusterapi.PeerID, collection string, shard clusterapi.ShardID) (clocks, error) {
	const collectionField, shardField, recoveryPointField = 1, 2, 1
	const peerField, idField, tickField = 1, 2, 3
	answer, err := p.ask(ctx, peer, clocksMethod,
		grpcwire.Field{Number: collectionField, Bytes: []byte(collection)}, grpcwire.Field{Number: shardField, Integer: uint64(shard)})
	if err != nil {
		return nil, err
	}
	tags, err := grpcwire.Decode(grpcwire.Get(answer, recoveryPointField).Bytes)
	if err != nil {
		return nil, err
	}
	all := clocks{}
	for _, tag := range tags {
		fields, err := grpcwire.Decode(tag.Bytes)
		if err != nil {
			return nil, err
		}
		all[clock{grpcwire.Get(fields, peerField).Integer, grpcwire.Get(fields, idField).Integer}] = grpcwire.Get(fields, tickField).Integer
	}
	return all, nil
}

// findSource takes the first source that answers. Clocks that cannot be read cost only the pad, and never the recovery.
func (p *peers) findSource(ctx context.Context, collection string, dead deadReplica) (transfer, error) {
	var problems []error
	for _, source := range dead.sourcesInTurn() {
		// A transfer from a peer that is down would hold the replica until tend aborts it.
		if _, err := p.version(ctx, source); err != nil {
			problems = append(problems, err)
			continue
		}
		t := transfer{deadReplica: dead, from: source, gap: gap{kind: diverged}}
		if own, err := p.clocks(ctx, p.cluster.PeerID, collection, dead.shard); err == nil {
			newest, _ := p.clocks(ctx, source, collection, dead.shard)
			t.gap = own.gapTo(newest)
		}
		return t, nil
	}
	return transfer{}, fmt.Errorf("no source of shard %d answers: %w", dead.shard, errors.Join(problems...))
}
