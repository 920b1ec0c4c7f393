package act

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
)

// Permit is the stop permit; *kube.Permit implements it.
type Permit interface {
	Take(ctx context.Context, who string, lasting time.Duration) (taken bool, by string, err error)
	Release(ctx context.Context, who string) error
}

// repairPermitFor outlasts a request, and the time in which the consensus may still apply one that got no answer.
const repairPermitFor = 3 * callTimeout

// ExcludingStops requests a repair while it holds the stop permit. An Active replica does not serve while it is overwritten,
// so a pod that has been allowed to stop would take the last one away. Every later stop sees the transfer, and waits for it.
// Without the permit, the error is ErrNotYet.
func ExcludingStops(ctx context.Context, permit Permit, who string, request func() error) error {
	taken, holder, err := permit.Take(ctx, who, repairPermitFor)
	if err != nil {
		return errors.Join(ErrNotYet, err)
	}
	if !taken {
		return fmt.Errorf("%w: %s holds the stop permit", ErrNotYet, holder)
	}
	err = request()
	answer, answered := errors.AsType[*clusterapi.Error](err)
	refused := answered && answer.Status < http.StatusInternalServerError
	if err == nil || refused {
		_ = permit.Release(ctx, who) // otherwise it expires
	}
	return err
}

func (a *Actor) sendRepair(ctx context.Context, to Cluster, m plan.Move) error {
	return ExcludingStops(ctx, a.Permit, "a repair of shepherd tend", func() error { return a.send(ctx, to, m) })
}
