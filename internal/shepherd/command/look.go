package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// look holds what tend would see now.
type look struct {
	names    kube.Names
	client   *kube.Client
	peers    *connect.Cluster
	facts    tend.Facts
	picture  topology.Picture
	settings tend.Settings
}

// look asks Kubernetes and every server once.
func (s *settings) look(ctx context.Context) (look, error) {
	l := look{names: s.names()}
	var err error
	if l.settings, err = s.planningSettings(); err != nil {
		return l, err
	}
	if l.peers, err = s.peers(""); err != nil {
		return l, err
	}
	if l.client, err = s.kube(); err != nil {
		return l, err
	}
	if l.facts, err = tend.Gather(ctx, l.client, l.client, s.replicasLimit); err != nil {
		return l, err
	}
	targets := tend.Targets(l.facts, l.names.Pod, func(pod string) tend.Peer { return l.peers.Client(pod) })
	picture, _ := topology.Observe(ctx, targets, connect.ObserveTimeout)
	l.picture = l.facts.WithoutLostVoters(picture)
	return l, nil
}

// looking defines the flags of the commands that show the cluster to people.
func (f *flags) looking() {
	f.cluster()
	f.kubernetes()
	f.planning()
}

func (f *flags) output() { f.StringVarP(&f.settings.output, "output", "o", "text", "text or json") }

// show writes the value as text or as JSON.
func (s *settings) show(value interface{ Text() string }) error {
	if s.output == "json" {
		return writeJSON(s.process.Out, value)
	}
	if _, err := io.WriteString(s.process.Out, value.Text()); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	return nil
}

func writeJSON(out io.Writer, value any) error {
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	return nil
}
