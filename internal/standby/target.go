package standby

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// target is the shard of the standby to which a job writes.
type target struct{ *job }

func (j *job) target() target { return target{j} }

// writeTimeout bounds a write to the standby. An interruption waits for it, because a promotion may follow.
const writeTimeout = time.Minute

func (t target) upsert(ctx context.Context, points []clusterapi.Point) error {
	if len(points) == 0 {
		return nil
	}
	err := t.write(ctx, func(ctx context.Context, to *clusterapi.Client) error {
		return to.Rewrite(ctx, t.name.collection, t.shard.key, points...)
	})
	if !clusterapi.HasStatus(err, http.StatusBadRequest, http.StatusUnprocessableEntity, http.StatusRequestEntityTooLarge) {
		return err
	}
	// Unless the point has a vector that the next cycle defines, only a snapshot can carry it.
	if _, changed := t.renew(ctx); changed != nil {
		return changed
	}
	return fmt.Errorf("%w: the standby refuses one of its points: %w", clusterapi.ErrLogCut, err)
}

func (t target) delete(ctx context.Context, gone []clusterapi.PointID) error {
	if len(gone) == 0 {
		return nil
	}
	return t.write(ctx, func(ctx context.Context, to *clusterapi.Client) error {
		return to.DeletePoints(ctx, t.name.collection, t.shard.key, gone)
	})
}

func (t target) write(ctx context.Context, send func(context.Context, *clusterapi.Client) error) error {
	to, err := t.reader()
	if err != nil {
		return err
	}
	if err := t.standby.checkFollowing(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	return send(ctx, to.Client)
}

// reader returns an Active replica of the standby.
func (t target) reader() (replicaReader, error) {
	active := t.standby.active(t.name)
	if len(active) == 0 {
		return replicaReader{}, errNoReplica
	}
	return t.standby.reader(active[int(t.name.id)%len(active)], t.name), nil
}
