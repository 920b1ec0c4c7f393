package authority

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/retry"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// Kubernetes is the part of the API server that a Keeper uses; see package kube.
type Kubernetes interface {
	Secret(ctx context.Context, name string) (*corev1.Secret, error)
	CreateTLSSecret(ctx context.Context, name string, entries map[string][]byte) error
	UpdateSecret(ctx context.Context, secret *corev1.Secret, entries map[string][]byte) error
	Certificates(ctx context.Context) (map[string]certs.Report, error)
}

// Keeper keeps the two Secrets of a release: that of the authority, and that of the servers, which has no key of the
// authority.
type Keeper struct {
	Kubernetes Kubernetes
	// Authority and Servers are the names of the Secrets. Cluster names the cluster in the certificates.
	Authority, Servers, Cluster string
	Settings                    Settings
	Log                         *slog.Logger
}

// Create creates the Secrets unless they exist, and reports whether it did. An authority that is missing beside a
// certificate is an error: the servers would not accept certificates of another one.
func (k Keeper) Create(ctx context.Context) (created bool, err error) {
	authority, servers, err := k.secrets(ctx)
	if err != nil {
		return false, err
	}
	switch {
	case authority != nil && servers != nil:
		return false, nil
	case authority == nil && servers != nil:
		return false, fmt.Errorf("secret %s exists without %s: restore the Secret of the authority, or delete both while no server runs", k.Servers, k.Authority)
	}
	var a Authority
	if authority != nil { // an earlier attempt ended in the middle
		a, err = k.parse(authority)
	} else {
		a, err = k.createAuthority(ctx)
	}
	if err != nil {
		return false, err
	}
	entries, err := a.Issue(k.Settings.Names, k.Settings.Lifetime, time.Now())
	if err != nil {
		return false, err
	}
	return true, k.Kubernetes.CreateTLSSecret(ctx, k.Servers, entries)
}

func (k Keeper) createAuthority(ctx context.Context) (Authority, error) {
	a, err := New(k.Cluster, time.Now())
	if err != nil {
		return a, err
	}
	entries, err := a.Entries()
	if err != nil {
		return a, err
	}
	return a, k.Kubernetes.CreateTLSSecret(ctx, k.Authority, entries)
}

// Run renews what has to be renewed, until the context ends.
func (k Keeper) Run(ctx context.Context) error {
	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	for {
		if err := k.keep(ctx, time.Now()); err != nil && ctx.Err() == nil {
			k.Log.Error("keeping the certificates: "+err.Error(), logfield.Error(err))
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
}

// keep takes all steps that are due.
func (k Keeper) keep(ctx context.Context, now time.Time) error {
	for {
		step, err := k.once(ctx, now, func(p *Present) (Step, string) { return k.Settings.Next(*p, now) })
		if err != nil || step == Keep {
			return err
		}
	}
}

// Rotation is what a person wants to replace, besides the certificate of the servers.
type Rotation struct {
	// Authority replaces the authority too. Clients have a week to read the new one.
	Authority bool
	// Forget ends the trust in the former authorities as soon as all servers use the new one.
	Forget bool
}

// Rotate replaces the certificate of the servers, which use it after their restarts.
func (k Keeper) Rotate(ctx context.Context, r Rotation) error {
	steps := []Step{Issue}
	if r.Authority {
		steps = []Step{Succeed, Issue}
	}
	for _, step := range steps {
		err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
			_, err := k.once(ctx, time.Now(), func(p *Present) (Step, string) {
				p.Authority.Forget = p.Authority.Forget || r.Forget
				return step, "a person asked for it"
			})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// once looks at the Secrets, and takes the step that next returns.
func (k Keeper) once(ctx context.Context, now time.Time, next func(*Present) (Step, string)) (Step, error) {
	authority, servers, err := k.secrets(ctx)
	if err != nil {
		return Keep, err
	}
	if authority == nil || servers == nil {
		return Keep, fmt.Errorf("secret %s or %s is missing", k.Authority, k.Servers)
	}
	p, err := k.present(ctx, authority, servers)
	if err != nil {
		return Keep, err
	}
	step, why := next(&p)
	if step == Keep {
		return step, nil
	}
	object, entries := authority, map[string][]byte(nil)
	switch a := p.Authority; step {
	case Issue:
		object = servers
		entries, err = a.Issue(k.Settings.Names, k.Settings.Lifetime, now)
	case Succeed:
		if a, err = a.Successor(now); err == nil {
			entries, err = a.Entries()
		}
	case Forget:
		entries, err = a.Alone().Entries()
	}
	if err == nil {
		err = k.Kubernetes.UpdateSecret(ctx, object, entries)
	}
	if err != nil {
		return step, err
	}
	k.Log.Info("changed secret "+object.Name+": "+why, "step", string(step))
	return step, nil
}

// present reads the Secrets. A certificate that cannot be read is replaced.
func (k Keeper) present(ctx context.Context, authority, servers *corev1.Secret) (p Present, err error) {
	if p.Authority, err = k.parse(authority); err != nil {
		return p, err
	}
	p.Chain, _ = certs.Parse(servers.Data[entryCertificate])
	p.Trusted, _ = certs.Parse(servers.Data[entryAuthorities])
	if len(p.Authority.Former) == 0 || len(p.Chain) == 0 {
		return p, nil // nobody asks whether it is in use
	}
	reports, err := k.Kubernetes.Certificates(ctx)
	p.InUse = true
	for _, report := range reports {
		p.InUse = p.InUse && report.Serves(p.Chain[0])
	}
	return p, err
}

func (k Keeper) parse(secret *corev1.Secret) (Authority, error) {
	a, err := Parse(secret.Data)
	if err != nil {
		return a, fmt.Errorf("reading secret %s: %w", secret.Name, err)
	}
	return a, nil
}

// secrets returns nil for a Secret that does not exist.
func (k Keeper) secrets(ctx context.Context) (authority, servers *corev1.Secret, err error) {
	if authority, err = k.Kubernetes.Secret(ctx, k.Authority); err == nil {
		servers, err = k.Kubernetes.Secret(ctx, k.Servers)
	}
	return authority, servers, err
}
