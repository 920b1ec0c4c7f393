package searchtuning

import (
	"context"
	"errors"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// quotaMargin is how many percentage points a server must be below each quota, so that an index does not stop the writes.
	quotaMargin = 5
	// mapsOfAnIndex is more than an index maps in each segment.
	mapsOfAnIndex = 12
)

// room is what a server has left.
type room struct {
	limits         clusterapi.Quotas
	usage          clusterapi.QuotaUsage
	maps, mostMaps int
}

func (r room) check(segments int) error {
	near := func(usage, limit int) bool { return r.limits.Enabled && limit > 0 && usage >= limit-quotaMargin }
	switch {
	case near(r.usage.Memory, r.limits.Memory):
		return errors.New("a server is near its quota of memory; give the pods more")
	case near(r.usage.Disk, r.limits.Disk):
		return errors.New("a server is near its quota of disk space; expand the volumes")
	case r.mostMaps > 0 && 4*(r.maps+segments*mapsOfAnIndex) > 3*r.mostMaps:
		return errors.New("a server would use over three quarters of vm.max_map_count; raise that on the nodes")
	}
	return nil
}

// checkRoom asks all peers, because any of them may get a replica.
func (s survey) checkRoom(ctx context.Context, segments int) error {
	for i, peer := range s.Clients {
		used, most, err := peer.MemoryMaps(ctx)
		if err != nil {
			return err
		}
		r := room{maps: used, mostMaps: most}
		if quota := s.states[i].Quota; quota != nil && quota.Limits.Enabled {
			r.limits = quota.Limits
			if r.usage, err = peer.QuotaUsage(ctx); err != nil {
				return err
			}
		}
		if err := r.check(segments); err != nil {
			return err
		}
	}
	return nil
}
