package kube

import (
	"context"
	"fmt"
	"sync"
	"time"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// callTimeout bounds one call, so that an API server that accepts connections and never answers cannot block its
// caller. It is not the HTTP client's timeout, because that would also end watches.
const callTimeout = 10 * time.Second

// Client reads and writes the objects of one release. It asks the API server each time and caches only the zones of
// nodes.
type Client struct {
	api       kubernetes.Interface
	names     Names
	now       func() time.Time
	readNodes bool
	// See ReadAutoscaler and ReadLocalVolumes.
	readAutoscaler, readLocalVolumes bool

	mu    sync.Mutex
	zones map[string]string // by node
}

// New returns a client for the objects in names.
func New(api kubernetes.Interface, names Names) *Client {
	return &Client{api: api, names: names, now: time.Now, zones: map[string]string{}}
}

// ReadNodes makes the client read the zone of a pod without a zone label from its node. It needs the permission to
// get nodes in the whole cluster.
func (c *Client) ReadNodes() *Client {
	c.readNodes = true
	return c
}

// Names returns the names of the client's objects.
func (c *Client) Names() Names { return c.names }

// Connect returns a client of the API server with the service account of the pod that this runs in.
func Connect() (kubernetes.Interface, error) {
	config, err := rest.InClusterConfig()
	if err != nil {
		return nil, fmt.Errorf("finding the API server: %w", err)
	}
	return ConnectTo(config)
}

// ConnectSnapshots returns the clients for volume snapshots. Outside a pod it uses the kubeconfig, as kubectl does: a restore
// runs before its release exists, and may need the permissions of an administrator.
func ConnectSnapshots() (kubernetes.Interface, snapshotclient.SnapshotV1Interface, error) {
	return ConnectSnapshotsBy(clientcmd.NewNonInteractiveDeferredLoadingClientConfig(clientcmd.NewDefaultClientConfigLoadingRules(), nil))
}

// ConnectSnapshotsBy is ConnectSnapshots with a given kubeconfig.
func ConnectSnapshotsBy(loader clientcmd.ClientConfig) (kubernetes.Interface, snapshotclient.SnapshotV1Interface, error) {
	config, err := loader.ClientConfig()
	if err != nil {
		return nil, nil, fmt.Errorf("finding the API server: %w", err)
	}
	api, err := ConnectTo(config)
	if err != nil {
		return nil, nil, err
	}
	snapshots, err := snapshotclient.NewForConfig(config)
	if err != nil {
		return nil, nil, fmt.Errorf("reaching the API server: %w", err)
	}
	return api, snapshots, nil
}

// ConnectTo completes the configuration, and returns its client.
func ConnectTo(config *rest.Config) (kubernetes.Interface, error) {
	// A pod that starts reads every claim by name; client-go's default limit of 5 requests per second would delay it.
	config.QPS, config.Burst = 50, 100
	config.UserAgent = "qdrant-shepherd"
	api, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("reaching the API server: %w", err)
	}
	return api, nil
}

// IsNotFound reports whether the error means that the object does not exist.
func IsNotFound(err error) bool { return apierrors.IsNotFound(err) }

// IsDenied reports whether the error means that the API server denies the account access or does not know it.
func IsDenied(err error) bool { return apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) }

// IsRefused reports whether the error means that the API server does not accept a change, so that repeating it is in vain.
func IsRefused(err error) bool { return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) }

func bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, callTimeout)
}
