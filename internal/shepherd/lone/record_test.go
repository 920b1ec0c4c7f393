package lone

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func spansAt(hours ...int) (spans protocol.LoneWrites) {
	for _, hour := range hours {
		from := time.Date(2027, 1, 4, hour, 0, 0, 0, time.UTC)
		spans = append(spans, protocol.Span{From: from, Until: from.Add(time.Minute), Collections: []string{"docs"}})
	}
	return spans
}

func TestOnlyAClearanceRemovesASpan(t *testing.T) {
	t.Parallel()
	endOfFirst := spansAt(1)[0].Until
	for name, c := range map[string]struct {
		volume, claim, want protocol.LoneWrites
		cleared             time.Time
		noClaim             bool
	}{
		"a new record":                   {volume: spansAt(1), want: spansAt(1)},
		"a later fence":                  {volume: spansAt(1, 2), claim: spansAt(1), want: spansAt(1, 2)},
		"one that a full volume refused": {volume: spansAt(2), claim: spansAt(1), want: spansAt(1, 2)},
		"all is cleared":                 {volume: spansAt(1), claim: spansAt(1), cleared: endOfFirst},
		"a span after the clearance":     {volume: spansAt(1, 2), claim: spansAt(1), cleared: endOfFirst, want: spansAt(2)},
		"a span that has grown since":    {volume: spansAt(1), cleared: endOfFirst.Add(-time.Second), want: spansAt(1)},
		"no claim":                       {volume: spansAt(1), noClaim: true, want: spansAt(1)},
	} {
		t.Run(name, func(t *testing.T) {
			names, api := kube.Names{Namespace: "n", StatefulSet: "q"}, fake.NewClientset()
			annotations := map[string]string{
				protocol.AnnotationLoneWrites: c.claim.String(), protocol.AnnotationLoneWritesCleared: c.cleared.Format(time.RFC3339),
			}
			if !c.noClaim {
				object := metav1.ObjectMeta{Namespace: "n", Name: names.Claim(0), Annotations: annotations}
				require.NoError(t, api.Tracker().Add(&corev1.PersistentVolumeClaim{ObjectMeta: object}))
			}
			client, storage := kube.New(api, names), t.TempDir()
			open := func() *Record { return OpenRecord(storage, client, 0, slog.New(slog.DiscardHandler)) }
			first := open()
			first.Add(c.volume...)
			first.store(t.Context())

			second := open()
			second.publish(t.Context())
			second.store(t.Context())
			assert.Equal(t, c.want.String(), open().current().String())
			if claim, found, _ := client.Claim(t.Context(), 0); found {
				assert.Equal(t, c.want.String(), claim.LoneWrites.String())
			}
		})
	}
}

func TestARecordIsStoredOnceTheVolumeTakesIt(t *testing.T) {
	t.Parallel()
	storage, log := t.TempDir(), slog.New(slog.DiscardHandler)
	obstacle := filepath.Join(storage, ".shepherd")
	require.NoError(t, os.WriteFile(obstacle, nil, 0o600))
	record := OpenRecord(storage, nil, 0, log)
	record.Add(spansAt(1)...)
	record.store(t.Context())
	require.NoError(t, os.Remove(obstacle))
	record.store(t.Context())
	assert.Equal(t, spansAt(1), OpenRecord(storage, nil, 0, log).current())
}
