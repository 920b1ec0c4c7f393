package kube

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// ErrLeadershipLost is returned by a leader whose Lease was taken by another process or could not be renewed in time.
var ErrLeadershipLost = errors.New("leadership lost")

// LeaderTiming has the duration of the leader's Lease, the deadline for renewing it, and the interval between
// attempts. GiveUp bounds how long attempts to acquire it may end with errors; 0 means for ever.
type LeaderTiming struct{ Lease, Renew, Retry, GiveUp time.Duration }

// DefaultLeaderTiming is the default of Kubernetes' controllers.
var DefaultLeaderTiming = LeaderTiming{Lease: 15 * time.Second, Renew: 10 * time.Second, Retry: 2 * time.Second}

// Lead waits until it holds the leader's Lease, and then runs lead; lead's context ends when the Lease is lost.
// Lead gives the Lease back only after lead has returned: a successor must not begin while
// this process still finishes a call.
func (c *Client) Lead(ctx context.Context, who string, timing LeaderTiming, lead func(context.Context) error) error {
	election, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var result error
	started, ended := make(chan struct{}), make(chan struct{})
	lock := &observedLock{timing: timing, giveUp: stop, Interface: &resourcelock.LeaseLock{
		LeaseMeta:  metav1.ObjectMeta{Namespace: c.names.Namespace, Name: c.names.Leader},
		Client:     c.api.CoordinationV1(),
		LockConfig: resourcelock.ResourceLockConfig{Identity: who},
	}}
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Name:            c.names.Leader,
		Lock:            lock,
		LeaseDuration:   timing.Lease,
		RenewDeadline:   timing.Renew,
		RetryPeriod:     timing.Retry,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(elected context.Context) {
				close(started)
				defer close(ended)
				defer stop()
				leading, cancel := context.WithCancel(elected)
				defer cancel()
				defer context.AfterFunc(ctx, cancel)()
				result = lead(leading)
				if elected.Err() != nil && ctx.Err() == nil {
					result = ErrLeadershipLost
				}
			},
			OnStoppedLeading: func() {},
		},
	})
	if err != nil {
		return fmt.Errorf("electing a leader with lease %s: %w", c.names.Leader, err)
	}
	// Before the election is won, there is nothing to finish.
	waiting := context.AfterFunc(ctx, func() {
		select {
		case <-started:
		default:
			stop()
		}
	})
	defer waiting()
	elector.Run(election)
	if !lock.acquired {
		return fmt.Errorf("acquiring Lease %s: %w", c.names.Leader, errors.Join(lock.reason, ctx.Err()))
	}
	<-ended
	return result
}
