package kube

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Permit is the stop permit: a Lease that one pod at a time holds while it restarts. The chart or tend creates the Lease;
// this type only reads and updates it. The holder's clock sets the expiry and the reader's clock checks it, so clocks
// must differ by less than the duration of a permit. A renewal in the future, by a clock that was wrong, expires one
// duration after the reader first saw it.
type Permit struct {
	client *Client

	mu      sync.Mutex
	renewed time.Time // the renewal that was last read, and when it was first read
	since   time.Time
}

// Permit returns the release's stop permit.
func (c *Client) Permit() *Permit { return &Permit{client: c} }

// Holder returns the pod that holds the permit, or "" if no pod holds it or it has expired.
func (p *Permit) Holder(ctx context.Context) (string, error) {
	lease, err := p.read(ctx)
	if err != nil {
		return "", err
	}
	return p.holder(lease), nil
}

// Take takes or renews the permit. While another pod holds it, Take returns false and that pod, without an error.
func (p *Permit) Take(ctx context.Context, who string, lasting time.Duration) (taken bool, by string, err error) {
	lease, err := p.read(ctx)
	if err != nil {
		return false, "", err
	}
	now := p.client.now()
	if by := p.holder(lease); by != "" && by != who {
		return false, by, nil
	}
	if lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity != who {
		transitions := int32(0)
		if lease.Spec.LeaseTransitions != nil {
			transitions = *lease.Spec.LeaseTransitions
		}
		lease.Spec.LeaseTransitions = new(transitions + 1)
		lease.Spec.AcquireTime = &metav1.MicroTime{Time: now}
	}
	lease.Spec.HolderIdentity = &who
	lease.Spec.RenewTime = &metav1.MicroTime{Time: now}
	lease.Spec.LeaseDurationSeconds = new(seconds(lasting))
	err = p.update(ctx, lease)
	if apierrors.IsConflict(err) {
		// Another pod took it first.
		by, err := p.Holder(ctx)
		return by == who, by, err
	}
	if err != nil {
		return false, "", fmt.Errorf("taking the stop permit %s: %w", lease.Name, err)
	}
	return true, who, nil
}

// Release gives the permit back. It does nothing if who does not hold it.
func (p *Permit) Release(ctx context.Context, who string) error {
	lease, err := p.read(ctx)
	if err != nil {
		return err
	}
	if lease.Spec.HolderIdentity == nil || *lease.Spec.HolderIdentity != who {
		return nil
	}
	lease.Spec.HolderIdentity = nil
	if err := p.update(ctx, lease); err != nil {
		return fmt.Errorf("giving back the stop permit %s: %w", lease.Name, err)
	}
	return nil
}

func (p *Permit) read(ctx context.Context) (*coordinationv1.Lease, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	names := p.client.names
	lease, err := p.client.api.CoordinationV1().Leases(names.Namespace).Get(ctx, names.Lease, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("reading the stop permit %s: %w", names.Lease, err)
	}
	return lease, nil
}

// update fails if the Lease has changed since it was read.
func (p *Permit) update(ctx context.Context, lease *coordinationv1.Lease) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	_, err := p.client.api.CoordinationV1().Leases(lease.Namespace).Update(ctx, lease, metav1.UpdateOptions{})
	return err
}

func (p *Permit) holder(lease *coordinationv1.Lease) string {
	spec := lease.Spec
	if spec.HolderIdentity == nil || spec.RenewTime == nil || spec.LeaseDurationSeconds == nil {
		return ""
	}
	now := p.client.now()
	from := spec.RenewTime.Time
	if since := p.firstSeen(from, now); since.Before(from) {
		from = since
	}
	if now.After(from.Add(time.Duration(*spec.LeaseDurationSeconds) * time.Second)) {
		return ""
	}
	return *spec.HolderIdentity
}

// firstSeen returns when this renewal was first read.
func (p *Permit) firstSeen(renewed, now time.Time) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.renewed.Equal(renewed) {
		p.renewed, p.since = renewed, now
	}
	return p.since
}

// seconds rounds up, because the API server refuses a Lease of zero seconds.
func seconds(d time.Duration) int32 {
	return int32(min(max(1, math.Ceil(d.Seconds())), math.MaxInt32))
}
