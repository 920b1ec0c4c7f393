package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"
)

// engineTime is how long a Docker engine has to answer.
const engineTime = 10 * time.Second

// choose returns the running world, otherwise the requested one, otherwise the best one for this machine.
func choose(ctx context.Context, settings Settings) (world, error) {
	state, err := settings.state()
	switch {
	case err == nil:
		return settings.stay(state)
	case !errors.Is(err, os.ErrNotExist):
		return nil, err
	}
	engine := engineAnswers(ctx)
	switch {
	case settings.World == inKind && !engine:
		return nil, errors.New("UP=kind: no Docker engine answers; start Docker, or leave UP unset to run without it")
	case settings.World == inLocal, !engine:
		return newLocal(ctx, settings, !engine)
	}
	return &kind{settings: settings, cluster: cmp.Or(settings.Cluster, "qdrant-up")}, nil
}

// stay returns the running world, or an error if another one is requested.
func (s Settings) stay(state State) (world, error) {
	if s.World != "" && s.World != state.World {
		return nil, fmt.Errorf("UP=%s: %s is running in %s; run %s first", s.World, state, s.Directory, s.command("down"))
	}
	if state.World == inKind && s.Cluster != "" && s.Cluster != state.Cluster {
		return nil, fmt.Errorf("CLUSTER=%s: %s is running in %s; run %s first", s.Cluster, state, s.Directory, s.command("down"))
	}
	if state.World == inLocal && s.Server != "" && s.Server != state.Server {
		return nil, fmt.Errorf("QDRANT_BIN: %s is running in %s with other servers; run %s first", state, s.Directory, s.command("down"))
	}
	return s.in(state), nil
}

// in returns the world of a state.
func (s Settings) in(state State) world {
	if state.World == inKind {
		return &kind{settings: s, cluster: state.Cluster}
	}
	return &local{settings: s, state: state}
}

func engineAnswers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, engineTime)
	defer cancel()
	return exec.CommandContext(ctx, "docker", "info", "--format", "{{.ServerVersion}}").Run() == nil
}
