// Package cluster provides a Kubernetes cluster to the end-to-end tests: the one that E2E_KUBECONFIG names, or a kind
// cluster with one control plane node and three workers in zones a, b and c, created for this run and deleted with
// it.
//
// A kind cluster has a unique name and a kubeconfig in a separate directory: ~/.kube/config and the current context
// do not change. It is registered before it is created, so Close, a signal or the deadline of a test run deletes
// whatever exists of it. KEEP=1 keeps it and prints how to reach it.
//
// It needs a Docker engine on this machine.
package cluster

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"
	kind "sigs.k8s.io/kind/pkg/cluster"
	kindexec "sigs.k8s.io/kind/pkg/exec"

	"github.com/qdrant-shepherd/shepherd/internal/dev/local/kindload"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// Options are the requirements of a suite.
type Options struct {
	// Workers is the number of worker nodes of a new cluster. 0 means 3.
	Workers int
	// Images are loaded onto the workers at the start, with ProbeImage.
	Images []string
	// ProbeImage is the image of probe pods. It has bash and coreutils. Empty means images.Qdrant().
	ProbeImage string
	// Shared is the directory of a kind cluster that several runs use in turn, and that has the name of the directory. The
	// run that finds none creates it. Whoever names the directory deletes the cluster after the last run.
	Shared string
	// ShortPeriods makes the kubelets and the HorizontalPodAutoscaler of a new cluster reconcile more often.
	ShortPeriods bool
	// Log receives the messages. nil means slog.Default().
	Log *slog.Logger
}

// Node is a worker node.
type Node struct {
	Name    string
	Zone    string
	Address string // reached from this machine and from pods
}

// Cluster is a running cluster and the client for it.
type Cluster struct {
	*k8s.Client

	Name       string // kind's name, empty for a cluster of another make
	Kubeconfig string // a file of this cluster alone
	ProbeImage string
	// Kept reports whether the cluster remains after this run: because of KEEP=1, or because it existed before.
	Kept bool

	log      *slog.Logger
	provider *kind.Provider // nil unless the nodes are containers of this machine's Docker engine
	loader   kindload.Loader
	deleted  atomic.Bool
	csi      sync.Mutex // parallel tests install one driver
	relay    *relay     // nil where this machine reaches the nodes

	probe    sync.Mutex // guards what follows
	enforces *bool
}

// Zones are the values of topology.kubernetes.io/zone, assigned to the workers in turn.
var Zones = []string{"a", "b", "c"}

// Keep reports whether KEEP=1 is set, which keeps the cluster and the namespaces of failed tests.
func Keep() bool {
	keep := os.Getenv("KEEP")
	return keep != "" && keep != "0" && keep != "false"
}

// Existing returns the kubeconfig of the cluster to use instead of a new one, or "".
func Existing() string {
	return os.Getenv("E2E_KUBECONFIG")
}

// Start connects to the existing cluster or creates one, labels its workers' zones, loads the images and returns when
// all nodes are ready.
func Start(ctx context.Context, options Options) (*Cluster, error) {
	if options.Workers == 0 {
		options.Workers = 3
	}
	if options.ProbeImage == "" {
		options.ProbeImage = images.Qdrant()
	}
	if options.Log == nil {
		options.Log = slog.Default()
	}
	c := &Cluster{log: options.Log, ProbeImage: options.ProbeImage}
	start := c.create
	if Existing() != "" {
		start = c.connect
	}
	begin := time.Now()
	if err := start(ctx, options); err != nil {
		return nil, err
	}
	if err := c.prepare(ctx, options); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.log.Info("cluster is ready", "name", c.Name, "kubeconfig", c.Kubeconfig, "seconds", int(time.Since(begin).Seconds()))
	return c, nil
}

// place returns the name and the directory of the kind cluster.
func (o Options) place() (name, directory string, err error) {
	if o.Shared != "" {
		return filepath.Base(o.Shared), o.Shared, os.MkdirAll(o.Shared, 0o700)
	}
	suffix := make([]byte, 3)
	_, _ = rand.Read(suffix) // never fails
	name = "qdrant-e2e-" + hex.EncodeToString(suffix)
	directory, err = Directory(name)
	return name, directory, err
}

// shortPeriods are patches for kubeadm. By default, a mounted Secret follows after a minute, and the
// HorizontalPodAutoscaler after 15 seconds. extraArgs are maps, as kubeadm takes them below 1.36; kind converts them for later ones.
var shortPeriods = []string{
	"kind: KubeletConfiguration\nsyncFrequency: 10s",
	"kind: ClusterConfiguration\ncontrollerManager: {extraArgs: {horizontal-pod-autoscaler-sync-period: 5s}}",
}

// create makes a kind cluster, unless an earlier run has left the shared one.
func (c *Cluster) create(ctx context.Context, options Options) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	name, dir, err := options.place()
	if err != nil {
		return err
	}
	c.Name, c.Kept = name, Keep()
	c.Kubeconfig = filepath.Join(dir, "kubeconfig")
	c.provider = kind.NewProvider(kind.ProviderWithDocker(), kind.ProviderWithLogger(logger{c.log}))
	if c.Kept {
		fmt.Printf("KEEP: the cluster %s will stay; export KUBECONFIG=%s; kind delete cluster --name %s\n", c.Name, c.Kubeconfig, c.Name)
	} else {
		register(c)
	}
	if _, err := os.Stat(c.Kubeconfig); err == nil {
		return nil
	}

	controlPlane, err := audited(dir)
	if err != nil {
		return err
	}
	config := &v1alpha4.Cluster{Nodes: []v1alpha4.Node{controlPlane}}
	if options.ShortPeriods {
		config.KubeadmConfigPatches = shortPeriods
	}
	for range options.Workers {
		config.Nodes = append(config.Nodes, v1alpha4.Node{Role: v1alpha4.WorkerRole})
	}
	err = c.provider.Create(c.Name,
		kind.CreateWithV1Alpha4Config(config),
		kind.CreateWithNodeImage(images.Node()),
		kind.CreateWithKubeconfigPath(c.Kubeconfig),
		kind.CreateWithWaitForReady(timeouts.ClusterReady),
		kind.CreateWithRetain(true), // Close deletes what is there of it; kind doing so too would be in its way
	)
	if err != nil {
		if run := kindexec.RunErrorForError(err); run != nil {
			err = fmt.Errorf("%w: %s", err, run.Output)
		}
		return errors.Join(fmt.Errorf("creating kind cluster %s of image %s: %w", c.Name, images.Node(), err), c.Close())
	}
	return nil
}

// connect takes the cluster that E2E_KUBECONFIG names.
func (c *Cluster) connect(ctx context.Context, _ Options) error {
	path, err := filepath.Abs(Existing())
	if err != nil {
		return fmt.Errorf("E2E_KUBECONFIG: %w", err)
	}
	c.Kubeconfig, c.Kept = path, true
	client, err := k8s.New(path)
	if err != nil {
		return fmt.Errorf("E2E_KUBECONFIG: %w", err)
	}
	list, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return fmt.Errorf("E2E_KUBECONFIG: listing the nodes of %s: %w", client.Config.Host, err)
	}
	for _, node := range list.Items {
		// kind's own form: kind://docker/CLUSTER/NODE
		if rest, ok := strings.CutPrefix(node.Spec.ProviderID, "kind://docker/"); ok {
			c.Name, _, _ = strings.Cut(rest, "/")
			c.provider = kind.NewProvider(kind.ProviderWithDocker(), kind.ProviderWithLogger(logger{c.log}))
		}
	}
	return nil
}

// prepare does what a new cluster and an existing one both need.
func (c *Cluster) prepare(ctx context.Context, options Options) error {
	client, err := k8s.New(c.Kubeconfig)
	if err != nil {
		return err
	}
	c.Client = client
	workers, err := c.Workers(ctx)
	if err != nil {
		return err
	}
	for i, worker := range workers {
		if err := c.WaitNode(ctx, worker.Name, true, timeouts.NodeReady); err != nil {
			return err
		}
		if c.provider == nil || worker.Zone != "" {
			continue
		}
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, corev1.LabelTopologyZone, Zones[i%len(Zones)])
		if _, err := c.CoreV1().Nodes().Patch(ctx, worker.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}); err != nil {
			return fmt.Errorf("labelling the zone of node %s: %w", worker.Name, err)
		}
	}
	if err := c.chooseRoute(ctx, workers); err != nil {
		return err
	}
	if err := c.pinAddons(ctx); err != nil {
		return err
	}
	return c.LoadImages(ctx, append([]string{c.ProbeImage}, options.Images...)...)
}

// LoadImages loads images of this machine's Docker engine onto all nodes, each once in the lifetime of the cluster.
// It does nothing on a cluster that is not a kind cluster: its nodes pull images.
func (c *Cluster) LoadImages(ctx context.Context, names ...string) error {
	if c.provider == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeouts.ImageLoaded)
	defer cancel()
	return c.loader.Load(ctx, c.provider, c.Name, names...)
}

// Workers returns the nodes that pods of the tests run on, sorted by name.
func (c *Cluster) Workers(ctx context.Context) ([]Node, error) {
	list, err := c.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing nodes: %w", err)
	}
	var workers []Node
	for _, node := range list.Items {
		if slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool {
			return strings.HasPrefix(taint.Key, "node-role.kubernetes.io/")
		}) {
			continue
		}
		worker := Node{Name: node.Name, Zone: node.Labels[corev1.LabelTopologyZone]}
		for _, address := range node.Status.Addresses {
			if address.Type == corev1.NodeInternalIP && worker.Address == "" {
				worker.Address = address.Address
			}
		}
		workers = append(workers, worker)
	}
	if len(workers) == 0 {
		return nil, errors.New("the cluster has no node without a taint for its role")
	}
	slices.SortFunc(workers, func(a, b Node) int { return strings.Compare(a.Name, b.Name) })
	return workers, nil
}

// Deleted reports whether a signal or the deadline of the test run has deleted the cluster.
func (c *Cluster) Deleted() bool { return c.deleted.Load() }

// Close deletes a cluster that Start created, and its kubeconfig, unless it is kept.
func (c *Cluster) Close() error {
	if c == nil || c.Kept {
		return nil
	}
	deleting.Lock()
	defer deleting.Unlock()
	defer unregister(c)
	return c.remove()
}

func (c *Cluster) remove() error {
	if c.provider != nil {
		if err := c.provider.Delete(c.Name, c.Kubeconfig); err != nil {
			return fmt.Errorf("deleting kind cluster %s: %w; kind delete cluster --name %s", c.Name, err, c.Name)
		}
	}
	return os.RemoveAll(filepath.Dir(c.Kubeconfig))
}
