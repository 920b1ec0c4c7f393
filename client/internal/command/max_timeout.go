package command

import (
	"context"
	"fmt"

	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
)

// refusesPeers reports whether the collection is on several peers, which would refuse each other's writes.
func (d *destination) refusesPeers(ctx context.Context) bool {
	if !strictmode.RefusesPeers(d.info.Raw) {
		return false
	}
	peers, _ := peersOf(ctx, d.db, d.name) // without them, the settings decide
	replicated := d.info.Raw.GetConfig().GetParams().GetReplicationFactor() > 1
	return len(peers) > 1 || replicated || hasShardKeys(d.info.Raw)
}

// raiseMaxTimeout is for a collection that this command has created. A single server keeps its limit.
func (d *destination) raiseMaxTimeout(ctx context.Context) error {
	if !d.refusesPeers(ctx) {
		return nil
	}
	floor := &qdrant.StrictModeConfig{MaxTimeout: new(uint32(strictmode.PeerTimeout))}
	if err := d.db.Raw().UpdateCollection(ctx, &qdrant.UpdateCollection{CollectionName: d.name, StrictModeConfig: floor}); err != nil {
		return fmt.Errorf("raising the max_timeout of collection %s to %d: %w", d.name, strictmode.PeerTimeout, err)
	}
	strict := strictmode.Of(d.info.Raw)
	d.s.note("WARNING: collection %s gets the max_timeout %d instead of %d, because its peers would refuse each other's writes",
		d.name, strictmode.PeerTimeout, strict.GetMaxTimeout())
	strict.MaxTimeout = floor.MaxTimeout
	return nil
}

func (d *destination) warnOfMaxTimeout(ctx context.Context) {
	if d.refusesPeers(ctx) {
		d.s.noteOnce("WARNING: the peers of collection %s refuse each other's writes if its max_timeout is below their "+
			"cluster.grpc_timeout_ms; raise it to %d", d.name, strictmode.PeerTimeout)
	}
}
