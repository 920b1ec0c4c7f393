package render

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// TestOwnAuthority: with tls.issuer=shepherd, a hook creates the Secrets that the servers mount, tend may renew them, and nobody but tend
// has the key of the authority.
func TestOwnAuthority(t *testing.T) {
	t.Parallel()
	o := chart.Render(t, `
shepherd: {enabled: true, image: {repository: example.org/shepherd}}
tls: {mode: strict, issuer: shepherd, extraNames: [qdrant.example.org]}
proxy: {enabled: true}
`)
	job := o.Job(t, "q-qdrant-keys").Spec.Template.Spec.Containers
	tend := o.Deployment(t, "q-shepherd").Spec.Template.Spec
	if assert.Len(t, job, 1, "no API keys are wanted") {
		for _, container := range []corev1.Container{job[0], tend.Containers[0]} {
			assert.Equal(t, "q-qdrant-tls", env(container, "SHEPHERD_TLS_SECRET").Value)
			assert.Equal(t, "q-qdrant-authority", env(container, "SHEPHERD_AUTHORITY_SECRET").Value)
			names := strings.Split(env(container, "SHEPHERD_TLS_NAMES").Value, ",")
			assert.Subset(t, names, []string{"*.q-qdrant-headless.qdrant-test.svc.cluster.local", "q-qdrant", "qdrant.example.org"})
		}
	}
	server := o.StatefulSet(t, "q-qdrant").Spec.Template.Spec
	for _, volume := range append(server.Volumes, o.Deployment(t, "q-qdrant-proxy").Spec.Template.Spec.Volumes...) {
		assert.False(t, volume.Secret != nil && volume.Secret.SecretName == "q-qdrant-authority", "volume %s has the key of the authority", volume.Name)
	}
}
