package up

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/controlplane"
)

// stateFile has the state of a directory. It is written before anything is started.
const stateFile = "state.json"

// State is what runs or was about to run.
type State struct {
	World string `json:"world"`
	// Cluster is the name of the kind cluster.
	Cluster string `json:"cluster,omitempty"`
	// NoEngine is true if the local world was chosen because no Docker engine answers. Server is the path of a Qdrant
	// server and Version its version, empty for the stand-in. Assets is the directory of the control plane's
	// programs.
	NoEngine bool   `json:"noEngine,omitempty"`
	Port     int    `json:"port,omitempty"`
	Server   string `json:"server,omitempty"`
	Version  string `json:"version,omitempty"`
	Assets   string `json:"assets,omitempty"`
}

func (s State) String() string {
	if s.World == inKind {
		return "kind cluster " + s.Cluster
	}
	return "Kubernetes " + controlplane.Version + " on this machine"
}

// state reads the state of the directory. Without a state the error is os.ErrNotExist.
func (s Settings) state() (State, error) {
	var state State
	content, err := os.ReadFile(s.path(stateFile))
	if err != nil {
		return state, fmt.Errorf("reading the state: %w", err)
	}
	if err := json.Unmarshal(content, &state); err != nil {
		return state, fmt.Errorf("reading the state from %s: %w; if nothing is running, delete %s", s.path(stateFile), err, s.Directory)
	}
	return state, nil
}

func (s Settings) keep(state State) error {
	content, err := json.MarshalIndent(state, "", "  ")
	if err != nil {
		return fmt.Errorf("writing the state: %w", err)
	}
	if err := writeWhole(s.path(stateFile), content); err != nil {
		return fmt.Errorf("writing the state: %w", err)
	}
	return nil
}

// writeWhole writes a file atomically.
func writeWhole(path string, content []byte) error {
	if err := os.WriteFile(path+".new", content, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
