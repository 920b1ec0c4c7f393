//go:build controlplane

package controlplane

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestWithoutTheKindsThatArgoExcludes applies the rendered objects as Argo CD 3 does, and runs shepherd with the accounts of the release.
func TestWithoutTheKindsThatArgoExcludes(t *testing.T) {
	t.Parallel()
	d, applier := newDeployment(t, namespace(t), chart.Release), newApplier(t)
	var leases []string
	for _, object := range chart.Render(t, `{replicas: 0, schedulerName: nobody, shepherd: {enabled: true, image: {repository: shepherd}}, volumeSnapshots: {enabled: true, suspend: true},
		backup: {enabled: true, suspend: true, store: {bucket: backups}}}`, chart.Into(d.namespace)).All {
		if slices.Contains(chart.ExcludedByArgo, object.Kind) {
			leases = append(leases, object.Typed.GetName())
		} else if object.Typed.GetAnnotations()["helm.sh/hook"] == "" {
			_, err := applier.apply(t.Context(), &unstructured.Unstructured{Object: read(t, object.Text)})
			require.NoError(t, err)
		}
	}
	require.Len(t, leases, 4)
	run := func(ctx context.Context, as string, args ...string) string {
		config := account{d, as}.config()
		api := kubernetes.NewForConfigOrDie(config)
		var said strings.Builder
		command.Run(ctx, "test", append(args, "--namespace="+d.namespace, "--statefulset=q-qdrant", "--pod="+as, "--backup-object=q-qdrant-backup"), command.Process{
			Env: func(string) string { return "" }, Out: io.Discard, Err: &said,
			Dial:    func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("there is no server") },
			Connect: func() (kubernetes.Interface, error) { return api, nil },
			ConnectSnapshots: func() (kubernetes.Interface, snapshotclient.SnapshotV1Interface, error) {
				return api, snapshotclient.NewForConfigOrDie(config), nil
			},
		})
		return said.String()
	}
	account{d, "q-shepherd"}.awaitRights(t, needsOfTend(d))
	assert.Contains(t, run(t.Context(), "q-qdrant-prune", "prune"), "acquiring Lease q-qdrant-backup: it does not exist")

	var tending sync.WaitGroup
	t.Cleanup(tending.Wait)
	tending.Go(func() {
		t.Log(run(t.Context(), "q-shepherd", "tend", "--domain=none", "--metrics-listen=127.0.0.1:0", "--leader-lease=q-shepherd", "--state-configmap=q-shepherd", "--volume-snapshot-object=q-qdrant-volumes"))
	})
	for _, name := range leases {
		require.NoError(t, k8s.Poll(t.Context(), timeouts.Patience, "Lease "+name, func(ctx context.Context) error {
			lease, err := suite.CoordinationV1().Leases(d.namespace).Get(ctx, name, metav1.GetOptions{})
			if err == nil && name == "q-shepherd" && lease.Spec.HolderIdentity == nil {
				return errors.New("tend does not lead")
			}
			return err
		}))
	}
	assert.Contains(t, run(t.Context(), "q-qdrant-prune", "prune"), "set the bucket", "it has the lock, and begins")
}
