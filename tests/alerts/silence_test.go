//go:build compose

package alerts

import (
	"errors"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	k8stesting "k8s.io/client-go/testing"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/shepherdtest"
)

func noLease(t *testing.T, r *release) {
	m := &managed{Release: shepherdtest.New(t, 1, qdranttest.Options{})}
	m.API.PrependReactor("*", "leases", func(k8stesting.Action) (bool, runtime.Object, error) { return true, nil, errors.New("forbidden") })
	r.fires(t, func() { r.tend(t, m, m.Dial) }, "ShepherdNotLeading")
}

// absentSeries has sidecars that nobody scrapes, and a server whose metrics have other names.
func absentSeries(t *testing.T, r *release) {
	r.fires(t, func() { r.managed(t, 1, qdranttest.Options{}) }, "ShepherdMetricsAbsent")
	r.quiet(t, []string{"ShepherdNotLeading"})
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Binary: r.server, Single: true, Env: []string{"QDRANT__SERVICE__METRICS_PREFIX=other_"}}).Servers[0]
	r.fires(t, func() { r.scrape(t, "q-qdrant-0", "qdrant", server.URL()) }, "QdrantMetricsAbsent")
}
