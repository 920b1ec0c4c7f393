package trust

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// The entries of the ConfigMap: the authorities for clients, and why the servers lag behind the issuer.
const (
	EntryAuthorities = "ca.crt"
	EntryPending     = "pending"
)

// entryAnnounced in the live Secret is Present.Announced.
const entryAnnounced = "authority-announced"

// interval is short because the pods of a new release wait for the first step.
const interval = 10 * time.Second

// Kubernetes is the part of the API server that a Publisher uses; see package kube.
type Kubernetes interface {
	Secret(ctx context.Context, name string) (*corev1.Secret, error)
	UpdateSecret(ctx context.Context, secret *corev1.Secret, entries map[string][]byte) error
	UpdateConfigMap(ctx context.Context, name string, change func(map[string]string)) error
	Certificates(ctx context.Context) (map[string]certs.Report, error)
}

// Entries are the names of the entries in both Secrets.
type Entries struct{ Chain, Key, Authorities string }

// Publisher keeps the live Secret, and a ConfigMap from which clients read the authorities.
type Publisher struct {
	Kubernetes Kubernetes
	// Source and Live name the Secrets. Source is empty with shepherd's own authority, which writes Live itself.
	Source, Live, ConfigMap string
	Entries                 Entries
	Settings                Settings
	// Event records an Event about the release.
	Event      func(ctx context.Context, warning bool, reason, message string) error
	Registerer prometheus.Registerer
	Log        *slog.Logger
}

// Run publishes until the context ends.
func (p Publisher) Run(ctx context.Context) error {
	pending := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "shepherd_certificate_pending", Help: "1 while the certificate or the authorities of the pods differ from those of the issuer.",
	})
	p.Registerer.MustRegister(pending)
	for said := ""; ; {
		step, why, err := p.Publish(ctx, time.Now())
		if err != nil {
			step, why = Refuse, err.Error()
		}
		if step == Done {
			pending.Set(0)
		} else {
			pending.Set(1)
		}
		if why != "" && why != said && ctx.Err() == nil {
			p.tell(ctx, step, why)
		}
		said = why
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(interval):
		}
	}
}

func (p Publisher) tell(ctx context.Context, step Step, why string) {
	level, reason := slog.LevelInfo, "CertificateChanging"
	if step == Refuse {
		level, reason = slog.LevelError, "CertificateRefused"
	}
	p.Log.Log(ctx, level, why, "step", string(step))
	_ = p.Event(ctx, step == Refuse, reason, why) // the log has it
}

// Publish takes the next step, and returns it with its reason.
func (p Publisher) Publish(ctx context.Context, now time.Time) (step Step, why string, err error) {
	live, err := p.Kubernetes.Secret(ctx, p.Live)
	if err != nil {
		return "", "", err
	}
	if live == nil {
		return "", "", fmt.Errorf("secret %s is missing: upgrade the release to create it again", p.Live)
	}
	step = Done
	if p.Source != "" {
		if step, why, err = p.follow(ctx, live, now); err != nil {
			return "", "", err
		}
	}
	return step, why, p.announce(ctx, live, why)
}

func (p Publisher) announce(ctx context.Context, live *corev1.Secret, why string) error {
	return p.Kubernetes.UpdateConfigMap(ctx, p.ConfigMap, func(data map[string]string) {
		data[EntryAuthorities], data[EntryPending] = string(live.Data[p.Entries.Authorities]), why
	})
}

// follow brings the live Secret one step closer to the source, in the API server and in the argument.
func (p Publisher) follow(ctx context.Context, live *corev1.Secret, now time.Time) (Step, string, error) {
	source, err := p.Kubernetes.Secret(ctx, p.Source)
	if err != nil {
		return "", "", err
	}
	if source == nil {
		return Refuse, "secret " + p.Source + " with the certificate of the issuer does not exist", nil
	}
	var present Present
	if present.Source, err = p.parse(source); err != nil {
		return Refuse, fmt.Sprintf("secret %s: %s", p.Source, err), nil
	}
	// The chart creates the live Secret without entries.
	present.Live, _ = p.parse(live)
	present.Announced, _ = time.Parse(time.RFC3339, string(live.Data[entryAnnounced]))
	if present.Servers, err = p.Kubernetes.Certificates(ctx); err != nil {
		return "", "", err
	}
	step, why := p.Settings.Next(present, now)
	pair := live.Data
	switch step {
	case Done, Wait, Refuse:
		return step, why, nil
	case Trust:
		present.Announced = now
	case Serve:
		pair = source.Data
		// The ConfigMap may have missed the last step, and clients must know the authority first.
		if err := p.announce(ctx, live, why); err != nil {
			return "", "", err
		}
	}
	live.Data = map[string][]byte{
		p.Entries.Chain: pair[p.Entries.Chain], p.Entries.Key: pair[p.Entries.Key],
		p.Entries.Authorities: certs.Encode(present.Authorities(step)),
		entryAnnounced:        []byte(present.Announced.UTC().Format(time.RFC3339)),
	}
	return step, why, p.Kubernetes.UpdateSecret(ctx, live, live.Data)
}

func (p Publisher) parse(secret *corev1.Secret) (certs.Files, error) {
	return certs.ParseFiles(secret.Data[p.Entries.Chain], secret.Data[p.Entries.Key], secret.Data[p.Entries.Authorities])
}
