package clusterapi

import (
	"context"
	"fmt"
)

// Peers are the peers of a cluster that answer, or a single server.
type Peers struct {
	// Clients has at least one element, the leader first if it answers.
	Clients []*Client
	// Size counts all peers.
	Size int
}

// First returns the peer to send a request to that any peer can serve.
func (p Peers) First() *Client { return p.Clients[0] }

// Complete returns an error unless every peer answers.
func (p Peers) Complete() error {
	if len(p.Clients) < p.Size {
		return fmt.Errorf("only %d of %d peers answer (with --url, name each one)", len(p.Clients), p.Size)
	}
	return nil
}

// EachReplica calls a function for every replica of a collection. It fails unless all are Active and none is being transferred.
func (p Peers) EachReplica(ctx context.Context, collection string, each func(peer *Client, shard ShardID) error) error {
	if err := p.Complete(); err != nil {
		return err
	}
	for _, peer := range p.Clients {
		view, err := peer.CollectionCluster(ctx, collection)
		if err != nil {
			return err
		}
		if len(view.Transfers) > 0 {
			return fmt.Errorf("shard %d is being transferred", view.Transfers[0].Shard)
		}
		for _, r := range view.Replicas {
			if r.State != Active {
				return fmt.Errorf("shard %d is %s on peer %s", r.Shard, r.State, r.Peer)
			}
			if r.Peer != view.PeerID {
				continue
			}
			if err := each(peer, r.Shard); err != nil {
				return err
			}
		}
	}
	return nil
}
