package kube

import (
	"cmp"
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// observedLock remembers why a Lease was not acquired. client-go only logs that, and tries for ever. The elector calls it from
// one goroutine.
type observedLock struct {
	resourcelock.Interface
	timing LeaderTiming
	giveUp func()

	acquired bool
	reason   error
	// failing is since when calls fail; zero if the last attempt had no error.
	failing time.Time
	renewed metav1.Time
}

func (l *observedLock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	call, cancel := bounded(ctx)
	defer cancel()
	record, raw, err := l.Interface.Get(call)
	switch {
	case IsNotFound(err): // Create follows
	case err != nil:
		l.failed(ctx, err)
	case record.HolderIdentity != "" && !record.RenewTime.Equal(&l.renewed):
		l.reason, l.failing, l.renewed = fmt.Errorf("pod %s holds it: wait for its Job, or delete that", record.HolderIdentity), time.Time{}, record.RenewTime
	}
	return record, raw, err
}

func (l *observedLock) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	err := l.Interface.Create(ctx, record)
	if l.acquired = l.acquired || err == nil; err != nil {
		l.failed(ctx, fmt.Errorf("it does not exist; check that shepherd tend runs, which creates it: %w", err))
	}
	return err
}

func (l *observedLock) Update(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	err := l.Interface.Update(ctx, record)
	if l.acquired = l.acquired || err == nil; err != nil {
		l.failed(ctx, err)
	}
	return err
}

func (l *observedLock) failed(ctx context.Context, err error) {
	if l.acquired || ctx.Err() != nil {
		return
	}
	l.reason, l.failing = err, cmp.Or(l.failing, time.Now())
	patience := l.timing.GiveUp
	if IsDenied(err) {
		patience = min(patience, l.timing.Renew) // a new role takes a moment, and tend looks for missing Leases twice a minute
	}
	if patience > 0 && time.Since(l.failing) >= patience {
		l.giveUp()
	}
}
