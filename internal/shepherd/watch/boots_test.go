package watch

import (
	"log/slog"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

func TestRecordBoot(t *testing.T) {
	t.Parallel()
	fixture, err := os.ReadFile(start.NotePath("../../../tests/compatibility/testdata/formats/boot-id", BootFile))
	require.NoError(t, err)
	old := string(fixture)
	for name, c := range map[string]struct {
		last, want       string
		unclean, noClaim bool
	}{
		"after a graceful stop":   {want: "new\n"},
		"on the same kernel":      {last: "new\n", want: "new\n"},
		"after a power loss":      {last: old, want: "new\n", unclean: true},
		"while nobody can listen": {last: old, want: old, noClaim: true},
	} {
		api := fake.NewClientset()
		if !c.noClaim {
			require.NoError(t, api.Tracker().Add(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: names.Namespace, Name: names.Claim(0)}}))
		}
		w := &watcher{options: Options{Storage: t.TempDir(), Kubernetes: kube.New(api, names), Log: slog.New(slog.DiscardHandler)}}
		if c.last != "" {
			require.NoError(t, start.WriteNote(w.options.Storage, BootFile, c.last))
		}
		assert.Equal(t, c.noClaim, w.recordBoot(t.Context(), "new", began) != nil, name)
		stored, err := os.ReadFile(start.NotePath(w.options.Storage, BootFile))
		require.NoError(t, err)
		assert.Equal(t, c.want, string(stored), name)
		claim, _, _ := w.options.Kubernetes.Claim(t.Context(), 0)
		assert.Equal(t, c.unclean, claim.UncleanStart.Equal(began), name)
	}
}
