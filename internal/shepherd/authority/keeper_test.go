package authority

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// release is a release of pods whose servers all use one certificate.
type release struct {
	*kube.Client
	api            *fake.Clientset
	pods, replicas int
	serial         string
}

func (r *release) Certificates(context.Context) (map[string]certs.Report, error) {
	reports := map[string]certs.Report{}
	for i := range r.replicas {
		reports[r.Names().Pod(i)] = certs.Report{}
	}
	for i := range r.pods {
		reports[r.Names().Pod(i)] = certs.Report{Ports: []certs.Port{{Port: 6334, Serial: r.serial}}}
	}
	return reports, nil
}

func newKeeper(r *release) Keeper {
	r.api = fake.NewClientset()
	r.Client = kube.New(r.api, kube.Names{Namespace: "search"})
	return Keeper{Kubernetes: r, Authority: "q-authority", Servers: "q-tls", Cluster: "search/q", Settings: settings, Log: slog.New(slog.DiscardHandler)}
}

func (k Keeper) entries(t *testing.T, name string) map[string][]byte {
	t.Helper()
	secret, err := k.Kubernetes.Secret(t.Context(), name)
	require.NoError(t, err)
	return secret.Data
}

func (k Keeper) serial(t *testing.T) string {
	t.Helper()
	chain, err := certs.Parse(k.entries(t, k.Servers)[entryCertificate])
	require.NoError(t, err)
	return chain[0].SerialNumber.Text(16)
}

func TestCreate(t *testing.T) {
	t.Parallel()
	r := &release{}
	k := newKeeper(r)
	created, err := k.Create(t.Context())
	require.NoError(t, err)
	assert.True(t, created)
	first := k.entries(t, k.Servers)
	assert.NotContains(t, string(first[entryKey]), string(k.entries(t, k.Authority)[entryKey]))

	created, err = k.Create(t.Context())
	require.NoError(t, err)
	assert.False(t, created)
	assert.Equal(t, first, k.entries(t, k.Servers), "an upgrade changes nothing")

	secrets := r.api.CoreV1().Secrets("search")
	require.NoError(t, secrets.Delete(t.Context(), k.Servers, metav1.DeleteOptions{}))
	authority := k.entries(t, k.Authority)
	_, err = k.Create(t.Context())
	require.NoError(t, err, "a job that was killed between both")
	assert.Equal(t, authority, k.entries(t, k.Authority))

	require.NoError(t, secrets.Delete(t.Context(), k.Authority, metav1.DeleteOptions{}))
	_, err = k.Create(t.Context())
	require.ErrorContains(t, err, "q-tls exists without q-authority")
}

// TestRotate: Given a cluster that runs; When a person wants another authority, at once; Then the servers get a certificate that both
// trust, and when all use it, one without the former authority.
func TestRotate(t *testing.T) {
	t.Parallel()
	r := &release{pods: 3, replicas: 3}
	k := newKeeper(r)
	_, err := k.Create(t.Context())
	require.NoError(t, err)
	first := k.serial(t)
	r.serial = first

	require.NoError(t, k.keep(t.Context(), time.Now()))
	assert.Equal(t, first, k.serial(t), "nothing is due")
	require.NoError(t, k.Rotate(t.Context(), Rotation{}))
	assert.NotEqual(t, first, k.serial(t))

	require.NoError(t, k.Rotate(t.Context(), Rotation{Authority: true, Forget: true}))
	second := k.serial(t)
	trusted := func() int {
		list, err := certs.Parse(k.entries(t, k.Servers)[entryAuthorities])
		require.NoError(t, err)
		return len(list)
	}
	require.NoError(t, k.keep(t.Context(), time.Now()))
	assert.Equal(t, second, k.serial(t), "the servers still use the first certificate")
	assert.Equal(t, 2, trusted())

	r.serial, r.pods = second, 2
	require.NoError(t, k.keep(t.Context(), time.Now()))
	assert.Equal(t, second, k.serial(t), "a server is away")

	r.pods = 3
	require.NoError(t, k.keep(t.Context(), time.Now()))
	assert.NotEqual(t, second, k.serial(t))
	assert.Equal(t, 1, trusted())
}
