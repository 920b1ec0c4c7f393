package tend

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// TestRenewals: Given servers that wait for a restart to use a renewed certificate; When all run; Then one pod after the other is
// deleted, and none before the last one is back.
func TestRenewals(t *testing.T) {
	t.Parallel()
	inBubble(t, "one by one", func(t *testing.T) {
		w := newFixture(t, 3, qdranttest.Options{})
		w.edit(func() {
			for ordinal, claim := range w.claims {
				claim.Certificates = certs.Report{Pod: w.pods[ordinal].UID, Restart: ordinal != 1}
				w.claims[ordinal] = claim
			}
		})
		w.run(w.options())
		deleted := func() (ordinals []int) {
			w.mu.Lock()
			defer w.mu.Unlock()
			for ordinal := range 3 {
				if pod, found := w.pods[ordinal]; !found || pod.Deleting {
					ordinals = append(ordinals, ordinal)
				}
			}
			return ordinals
		}
		w.eventually("the first pod is deleted", func() bool { return len(deleted()) > 0 })
		looked := w.looked()
		w.eventually("it has looked often", func() bool { return w.looked() > looked+20 })
		assert.Equal(t, []int{0}, deleted(), "the others wait")
		assert.Contains(t, w.logged(), "deleting pod q-0 so that its server reads the new certificates")

		w.edit(func() { w.pods[0] = kube.Pod{Name: "q-0", UID: "new", Ready: true} })
		w.eventually("the next pod is deleted", func() bool { return len(deleted()) > 0 })
		assert.Equal(t, []int{2}, deleted(), "that of the old pod no longer counts, and pod 1 needs none")
	})
}
