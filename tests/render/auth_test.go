package render

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

func env(container corev1.Container, name string) *corev1.EnvVar {
	for _, variable := range container.Env {
		if variable.Name == name {
			return &variable
		}
	}
	return nil
}

func TestAPIKeys(t *testing.T) {
	t.Parallel()
	behaves(t, map[string]behaviour{
		"no Secret, no key": {want: func(t *testing.T, o chart.Objects) {
			for _, name := range []string{"QDRANT__SERVICE__API_KEY", "QDRANT__SERVICE__READ_ONLY_API_KEY", "QDRANT__SERVICE__ALT_API_KEY"} {
				assert.Nil(t, env(o.Server(t), name), "an empty key would be a key")
			}
			assert.Nil(t, env(o.Pod(t, "q-qdrant-test").Spec.Containers[0], "API_KEY"))
		}},
		"keys come from the Secret": {values: `auth: {existingSecret: qdrant-keys}`, want: func(t *testing.T, o chart.Objects) {
			want := map[string]corev1.SecretKeySelector{
				"QDRANT__SERVICE__API_KEY":           {Key: "api-key"},
				"QDRANT__SERVICE__READ_ONLY_API_KEY": {Key: "read-only-api-key", Optional: new(true)},
				"QDRANT__SERVICE__ALT_API_KEY":       {Key: "alt-api-key", Optional: new(true)},
			}
			for name, selector := range want {
				selector.Name = "qdrant-keys"
				variable := env(o.Server(t), name)
				require.NotNil(t, variable, name)
				assert.Equal(t, &selector, variable.ValueFrom.SecretKeyRef, name)
				assert.Empty(t, variable.Value, name)
			}
			assert.Equal(t, "api-key", env(o.Pod(t, "q-qdrant-test").Spec.Containers[0], "API_KEY").ValueFrom.SecretKeyRef.Key)
		}},
		"names of entries are values": {values: `auth: {existingSecret: s, keys: {apiKey: a, readOnlyApiKey: b, altApiKey: c}}`, want: func(t *testing.T, o chart.Objects) {
			for name, key := range map[string]string{"QDRANT__SERVICE__API_KEY": "a", "QDRANT__SERVICE__READ_ONLY_API_KEY": "b", "QDRANT__SERVICE__ALT_API_KEY": "c"} {
				assert.Equal(t, key, env(o.Server(t), name).ValueFrom.SecretKeyRef.Key)
			}
		}},
		"no Secret is made": {values: everything, want: func(t *testing.T, o chart.Objects) {
			for _, object := range o.All {
				if secret, is := object.Typed.(*corev1.Secret); is {
					assert.Equal(t, "q-qdrant-tls-live", secret.Name, "the only one is empty, and for the certificate")
				}
			}
		}},
	})
}

// podsWithKeys are running servers, each with the API key of a Secret, or with none for "".
func podsWithKeys(enforced bool, secrets ...string) []metav1.Object {
	objects := []metav1.Object{chart.LiveConfigMap(fmt.Sprintf("service: {enforce_internal_auth: %t}", enforced))}
	for ordinal, secret := range secrets {
		server := corev1.Container{Name: "qdrant", Env: []corev1.EnvVar{{Name: "POD_NAME"}}}
		if secret != "" {
			key := &corev1.SecretKeySelector{Name: secret, Key: "api-key"}
			server.Env = append(server.Env, corev1.EnvVar{Name: "QDRANT__SERVICE__API_KEY", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: key}})
		}
		objects = append(objects, &corev1.Pod{Name: fmt.Sprint(chart.Fullname, "-", ordinal), Spec: corev1.PodSpec{Containers: []corev1.Container{server}}})
	}
	return objects
}

func TestPeersAskForTheKeyOnceAllHaveIt(t *testing.T) {
	t.Parallel()
	const keyed = `{replicas: 3, auth: {existingSecret: s}}`
	for name, c := range map[string]struct {
		values  string
		running []metav1.Object
		want    bool
	}{
		"a new release":                   {values: keyed, want: true},
		"a generated key":                 {values: `{auth: {generate: true}, shepherd: {image: {repository: r}}}`, want: true},
		"a key in extraEnv":               {values: `extraEnv: [{name: QDRANT__SERVICE__API_KEY, valueFrom: {secretKeyRef: {name: s, key: k}}}]`, want: true},
		"no key":                          {values: `replicas: 3`},
		"only a read-only key":            {values: `extraEnv: [{name: QDRANT__SERVICE__READ_ONLY_API_KEY, valueFrom: {secretKeyRef: {name: s, key: k}}}]`},
		"declined":                        {values: `auth: {existingSecret: s, enforceInternal: false}`},
		"the rollout that turns a key on": {values: keyed, running: podsWithKeys(false, "", "", "")},
		"an upgrade in that rollout":      {values: keyed, running: podsWithKeys(false, "", "s", "s")},
		"the next upgrade":                {values: keyed, running: podsWithKeys(false, "s", "s", "s"), want: true},
		"another key in one step":         {values: keyed, running: podsWithKeys(false, "old", "old", "old")},
		"a copy of an enforced key":       {values: keyed, running: podsWithKeys(true, "old", "old", "old"), want: true},
		"a lone server":                   {values: `{replicas: 1, auth: {existingSecret: s}}`, running: podsWithKeys(false, ""), want: true},
		"one that gets peers":             {values: keyed, running: podsWithKeys(false, "")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var options []chart.Option
			if c.running != nil {
				options = append(options, chart.Live(t, c.running...), chart.Upgrade())
			}
			enforced, _ := chart.At(chart.Render(t, c.values, options...).Config(t), "service.enforce_internal_auth")
			assert.Equal(t, c.want, enforced)
		})
	}
}

func TestAKeyThatPeersAskForCannotGo(t *testing.T) {
	t.Parallel()
	err := chart.RenderErr(t, `replicas: 3`, chart.Live(t, podsWithKeys(true, "s", "s", "s")...), chart.Upgrade())
	require.ErrorContains(t, err, "auth.existingSecret: the running peers would refuse those without the API key")
	chart.Render(t, `replicas: 3`, chart.Live(t, podsWithKeys(false, "s", "s", "s")...), chart.Upgrade())
}
