package clusterapi_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

func TestOnlyItsLogShowsThatAYellowReplicaIsNotOptimizing(t *testing.T) {
	t.Parallel()
	const refused = ""
	for name, c := range map[string]struct {
		status, log string
		idle        bool
	}{
		"none has begun":       {"yellow", `[]`, true},
		"all have ended":       {"yellow", `[{"status": "done"}, {"status": {"cancelled": "stopped"}}]`, true},
		"an earlier one runs":  {"yellow", `[{"status": "done"}, {"status": "optimizing"}]`, false},
		"an unknown status":    {"yellow", `[{"status": {"paused": "later"}}]`, false},
		"no log":               {"yellow", `null`, false},
		"the level is refused": {"yellow", refused, false},
		"red":                  {"red", `[]`, false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			log := "null"
			if r.URL.Query().Get("details_level") == "4" {
				log = c.log
			}
			if log == refused {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			_, _ = fmt.Fprintf(w, `{"result": {"collections": {"collections": [{"id": "c", "shards": [
				{"id": 0, "local": {"status": %q, "optimizations": {"log": %s}}}]}]}}}`, c.status, log)
		}))
		t.Cleanup(server.Close)
		client := clusterapi.New(server.URL, "")

		status, err := client.OptimizerStatus(t.Context(), "c", 0)
		require.NoError(t, err, name)
		assert.Equal(t, c.idle, status.OptimizersIdle(), name)
	}
}
