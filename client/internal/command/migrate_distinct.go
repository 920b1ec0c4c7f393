package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// peerMatch is what the peer ids say about the two sides of a collection.
type peerMatch int

const (
	// otherPeers is also that of a collection that only the source has.
	otherPeers peerMatch = iota
	// samePeers are those of one cluster, or of a copy of its volumes.
	samePeers
	// hiddenPeers means that a key may not see them.
	hiddenPeers
)

func matchPeers(ofSource, ofDestination []string) peerMatch {
	switch {
	case len(ofSource) == 0 || len(ofDestination) == 0:
		return hiddenPeers
	case shareAPeer(ofSource, ofDestination):
		return samePeers
	}
	return otherPeers
}

// comparePeers refuses a foreign collection on the source's own peers, unless a flag asks for it.
func (p *migratedPair) comparePeers(ctx context.Context) error {
	peers, err := peersOf(ctx, p.to.db, p.to.name)
	if err != nil {
		return err
	}
	p.peers = matchPeers(p.record.Peers, peers)
	if p.peers == samePeers && p.plan.State == foreignCollection && !p.m.intoExisting {
		return errors.New("--target and --to lead to the same peers: check both; a copy of the volumes needs --into-existing")
	}
	return nil
}

// checkDistinct keeps two addresses of one cluster from ending with the verdict that both sides are equal. Where the peer
// ids cannot tell, it looks at the source for a collection that it creates at the destination.
func (m *migration) checkDistinct(ctx context.Context) error {
	if !slices.ContainsFunc(m.pairs, func(p *migratedPair) bool { return p.peers != otherPeers }) {
		return nil
	}
	// A copy that this command has created shows that the sides were distinct then.
	suspicious := slices.ContainsFunc(m.pairs, func(p *migratedPair) bool { return p.peers == samePeers && p.plan.State == foreignCollection })
	oneCluster := false
	err := withScratchCollection(ctx, m.s, m.destination, func(name string) (err error) {
		// A list would leave the collection out for a token that may not see it.
		oneCluster, err = m.source.HasCollection(ctx, name)
		return err
	})
	switch {
	case oneCluster:
		return errors.New("--target and --to lead to one cluster: check both")
	case err != nil && suspicious:
		return fmt.Errorf("--target and --to have the same peer ids, and only keys for the whole of both clusters "+
			"can tell a copy of the volumes from one cluster: %w", err)
	case err != nil:
		m.s.note("WARNING: check that --target and --to lead to two clusters, which this command could not find out: %v", err)
	}
	return nil
}
