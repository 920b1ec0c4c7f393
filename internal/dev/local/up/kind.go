package up

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"helm.sh/helm/v3/pkg/chartutil"
	"sigs.k8s.io/kind/pkg/cluster"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/kindload"
)

// shepherdImage is what `make image` builds and loads into the Docker engine.
const shepherdImage = "docker.io/library/qdrant-shepherd:dev"

// kind is a kind cluster of three workers.
type kind struct {
	settings Settings
	cluster  string
}

func (k *kind) introduce() string {
	return "Docker is running, so this is a kind cluster of three workers: production's setup in a size for laptops.\n" +
		"Your kubeconfig and your other clusters do not change.\n"
}

func (k *kind) begin(ctx context.Context, screen *screen) error {
	screen.title("Building kind, and shepherd's image in the background")
	if err := k.settings.run(ctx, screen, "make", "--no-print-directory", "kind"); err != nil {
		return err
	}
	proxy, err := k.proxyImage()
	if err != nil {
		return err
	}
	images := []string{"docker.io/qdrant/qdrant:" + serverTag, proxy}
	both, building := errgroup.WithContext(ctx)
	both.Go(func() error { return k.buildImage(building) })
	both.Go(func() error {
		for _, image := range images {
			if err := k.pull(ctx, screen, image); err != nil {
				return err
			}
		}
		return k.create(ctx, screen) // also if the build fails, so that the next run finds a whole cluster
	})
	if err := both.Wait(); err != nil {
		return err
	}
	screen.title("Loading the images into the nodes")
	return new(kindload.Loader).Load(ctx, cluster.NewProvider(), k.cluster, append(images, shepherdImage)...)
}

// buildImage shows the output only after a failure, because kind has the screen meanwhile.
func (k *kind) buildImage(ctx context.Context) error {
	var output bytes.Buffer
	if err := k.settings.run(ctx, &screen{out: &output}, "make", "--no-print-directory", "image"); err != nil {
		return fmt.Errorf("%w\n%s", err, &output)
	}
	return nil
}

func (k *kind) proxyImage() (string, error) {
	values, err := chartutil.ReadValuesFile(filepath.Join(k.settings.Root, "charts", "qdrant", "values.yaml"))
	if err != nil {
		return "", fmt.Errorf("reading the chart's values: %w", err)
	}
	image, err := values.Table("proxy.image")
	return fmt.Sprint(image["repository"], ":", image["tag"]), err
}

// pull leaves an image in the Docker engine.
func (k *kind) pull(ctx context.Context, screen *screen, image string) error {
	if exec.CommandContext(ctx, "docker", "image", "inspect", image).Run() == nil {
		return nil
	}
	if err := k.settings.run(ctx, screen, "docker", "pull", image); err != nil {
		return fmt.Errorf("cannot pull the image %s; load it with 'docker load', then run the command again", image)
	}
	return nil
}

func (k *kind) create(ctx context.Context, screen *screen) error {
	clusters, err := exec.CommandContext(ctx, "kind", "get", "clusters").Output()
	if err != nil {
		return fmt.Errorf("listing kind's clusters: %w", err)
	}
	if slices.Contains(strings.Fields(string(clusters)), k.cluster) {
		if _, err := os.Stat(k.settings.kubeconfig()); err == nil {
			return nil
		}
		if state, err := k.settings.state(); err != nil || state.Cluster != k.cluster {
			return fmt.Errorf("a kind cluster with the name %s exists, but was not created from this directory; choose another name: CLUSTER=… make up", k.cluster)
		}
		// The cluster is incomplete: the run that created it was killed.
		if err := k.end(ctx); err != nil {
			return err
		}
	}
	screen.title("Creating a kind cluster of three workers")
	if err := k.settings.emptyDirectory(); err != nil {
		return err
	}
	if err := k.settings.keep(State{World: inKind, Cluster: k.cluster}); err != nil {
		return err
	}
	create := []string{"create", "cluster", "--name", k.cluster, "--config", "scripts/kind.yaml", "--wait", "3m"}
	if k.settings.NodeImage != "" {
		create = append(create, "--image", k.settings.NodeImage)
	}
	return k.settings.run(ctx, screen, "kind", create...)
}

func (k *kind) values() map[string]any {
	if !k.settings.TLS {
		return nil
	}
	// Forwarded ports are at localhost.
	return map[string]any{
		"tls":   map[string]any{"mode": "strict", "issuer": "shepherd", "extraNames": []any{"localhost"}},
		"proxy": map[string]any{"tls": map[string]any{"shareServerCertificate": true}},
	}
}

// reach forwards ports of the first pod.
func (k *kind) reach(ctx context.Context) (addresses, error) {
	to, err := forward(ctx, k.settings.kubeconfig(), statefulSet+"-0")
	if err != nil {
		return addresses{}, fmt.Errorf("forwarding ports of pod %s-0: %w", statefulSet, err)
	}
	return to, nil
}

func (k *kind) buildTools(ctx context.Context, screen *screen) error {
	screen.title("Building kubectl and helm for the next steps")
	return k.settings.run(ctx, screen, "make", "--silent", "cluster-tools")
}

func (k *kind) describe() closing {
	c := closing{
		Kubernetes: "kind cluster " + k.cluster + ": three workers in Docker, in three zones",
		Qdrant:     "a server in each pod",
		Shepherd:   "in the pods: start and watch beside each server, tend in " + deployment,
		Forward:    fmt.Sprintf("kubectl -n %s port-forward service/%s 6333 6334 &", namespace, statefulSet),
		REST:       "http://127.0.0.1:6333", GRPC: "127.0.0.1:6334",
		Status:  fmt.Sprintf("kubectl -n %s exec deploy/%s -- /shepherd status", namespace, deployment),
		Tended:  true,
		Prove:   fmt.Sprintf("helm -n %s test %s", namespace, release),
		Deletes: "the kind cluster",
	}
	if k.settings.TLS {
		c.REST = "--cacert " + k.settings.authorities() + " https://localhost:6333"
		c.GRPC = "localhost:6334 (for vector: export QDRANT_CA=" + k.settings.authorities() + ")"
	}
	return c
}

// abandon keeps the cluster: creating it took minutes, and it shows what went wrong.
func (k *kind) abandon(context.Context) {}

func (k *kind) end(ctx context.Context) error {
	if _, err := exec.LookPath("kind"); err != nil {
		return errors.New("kind is missing; build it with make tools, then run the command again")
	}
	output, err := k.settings.program(ctx, "kind", "delete", "cluster", "--name", k.cluster).CombinedOutput()
	if err != nil {
		return fmt.Errorf("deleting kind cluster %s: %w: %s", k.cluster, err, bytes.TrimSpace(output))
	}
	return nil
}
