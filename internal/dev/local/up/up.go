// Package up implements `make up` and `make down`. `make up` starts a Kubernetes cluster, installs the chart, runs a
// workload over real vectors, and prints a closing screen. With Docker the cluster is a kind cluster. Without Docker
// it is a control plane of processes on this machine (package controlplane) under a supervisor that keeps running.
// There nodes, pods and volumes are simulated, and the servers are either real Qdrant processes, for which the
// supervisor acts as the kubelet, or client/qdranttest.
//
// The directory artifacts/up has all state, logs, volumes, and a pid file for each process; with the pid files the
// next run ends processes that a killed run left. Everything listens on loopback.
package up

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// rolloutTime is how long the pods may take to become ready.
const rolloutTime = 10 * time.Minute

// world is an environment in which a cluster runs: kind or processes on this machine.
type world interface {
	// introduce returns the first lines of the output, which say what is real.
	introduce() string
	// begin starts the cluster and writes its kubeconfig, unless the cluster is running. If it fails, it ends what it
	// started.
	begin(ctx context.Context, screen *screen) error
	// values returns values of the chart that override values-prod and values-kind.
	values() map[string]any
	// reach returns addresses of the servers that are valid until the context ends.
	reach(ctx context.Context) (addresses, error)
	// buildTools builds the programs that the closing screen names. The workload does not wait for them.
	buildTools(ctx context.Context, screen *screen) error
	// describe returns what runs where and how to use it.
	describe() closing
	// abandon ends what begin started, unless it is worth keeping.
	abandon(ctx context.Context)
	// end deletes everything.
	end(ctx context.Context) error
}

// addresses has the addresses of the REST and the gRPC API, host:port.
type addresses struct{ rest, grpc string }

// Up starts a cluster, or upgrades the release in the running cluster, and shows that it works.
func Up(ctx context.Context, settings Settings, out io.Writer) error {
	held, err := settings.lock()
	if err != nil {
		return err
	}
	defer held.release()
	left, err := sweep(ctx, settings)
	if err != nil {
		return err
	}
	w, err := choose(ctx, settings)
	if err != nil {
		return err
	}
	if _, isKind := w.(*kind); settings.TLS && !isKind {
		return errors.New("TLS=1 needs a kind cluster, because a Job creates the authority; start Docker, or leave TLS unset")
	}
	screen := &screen{out: out, began: time.Now()}
	if l, isLocal := w.(*local); isLocal {
		if err := l.downloadServer(ctx, screen); err != nil {
			return err
		}
	}
	screen.print(w.introduce())
	if left {
		screen.line("removed the files of an earlier run: its control plane has ended, and its data is lost")
	}
	if err := w.begin(ctx, screen); err != nil {
		return err
	}
	if err := fill(ctx, settings, w, screen); err != nil {
		w.abandon(ctx)
		return err
	}
	return nil
}

// fill installs the chart, waits for the pods, writes and searches vectors, and prints the closing screen.
func fill(ctx context.Context, settings Settings, w world, screen *screen) error {
	api, err := kubeClient(settings.kubeconfig())
	if err != nil {
		return err
	}
	screen.title("Installing the chart")
	key, err := prepareNamespace(ctx, api)
	if err != nil {
		return err
	}
	if err := install(ctx, settings, api, w.values(), screen); err != nil {
		return err
	}
	screen.title("Waiting for the pods")
	pods, err := watchRollout(ctx, api, screen)
	if err != nil {
		return err
	}
	if settings.TLS {
		if err := saveAuthorities(ctx, api, settings.authorities()); err != nil {
			return err
		}
	}
	screen.title("A workload over real vectors")
	if err := runWorkload(ctx, settings, w, key, screen); err != nil {
		return err
	}
	if err := w.buildTools(ctx, screen); err != nil {
		return err
	}
	closing := w.describe()
	closing.Pods, closing.Settings = pods, settings
	return screen.close(closing)
}

// Down deletes everything that Up started from this directory.
func Down(ctx context.Context, settings Settings, out io.Writer) error {
	held, err := settings.lock()
	if err != nil {
		return err
	}
	defer held.release()
	state, err := settings.state()
	if errors.Is(err, os.ErrNotExist) {
		_, err = fmt.Fprintf(out, "There is nothing in %s that make up started.\n", settings.Directory)
		return err
	}
	if err != nil {
		return err
	}
	if err := settings.in(state).end(ctx); err != nil {
		return err
	}
	if err := os.RemoveAll(settings.Directory); err != nil {
		return fmt.Errorf("removing %s: %w", settings.Directory, err)
	}
	_, err = fmt.Fprintf(out, "Deleted %s and %s.\n", state, settings.Directory)
	return err
}

func access(kubeconfig string) (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", kubeconfig, err)
	}
	config.QPS = -1
	config.WarningHandler = rest.NoWarnings{}
	return config, nil
}

func kubeClient(kubeconfig string) (kubernetes.Interface, error) {
	config, err := access(kubeconfig)
	if err != nil {
		return nil, err
	}
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("reaching Kubernetes: %w", err)
	}
	return api, nil
}
