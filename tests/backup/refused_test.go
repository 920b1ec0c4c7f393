package backup

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// refusedWrites are logged by the server and then refused, for a point that is stored and for a new one.
var refusedWrites = map[string][3]string{
	"another size":              {"PUT", "", `{"points": [{"id": 1, "vector": {"dense": [7]}, "payload": {"refused": true}}]}`},
	"another size, new":         {"PUT", "", `{"points": [{"id": 900, "vector": {"dense": [7]}, "payload": {"refused": true}}]}`},
	"another size in a batch":   {"PUT", "", `{"batch": {"ids": [2], "vectors": {"dense": [[7]]}, "payloads": [{"refused": true}]}}`},
	"one of two sizes":          {"PUT", "", `{"points": [{"id": 3, "vector": {"dense": [7, 7, 7], "multi": [[7]]}}]}`},
	"a size and a name":         {"PUT", "", `{"points": [{"id": 4, "vector": {"dense": [7], "typo": [7]}}]}`},
	"sparse for dense":          {"PUT", "", `{"points": [{"id": 5, "vector": {"dense": {"indices": [1], "values": [7]}}}]}`},
	"dense for sparse":          {"PUT", "", `{"points": [{"id": 6, "vector": {"words": [7, 7]}}]}`},
	"an update of one size":     {"PUT", "/vectors", `{"points": [{"id": 8, "vector": {"dense": [7, 7, 7], "multi": [[7]]}}]}`},
	"an update of a new point":  {"PUT", "/vectors", `{"points": [{"id": 9, "vector": {"dense": [7, 7, 7]}}, {"id": 901, "vector": {"dense": [7, 7, 7]}}]}`},
	"a payload of a new point":  {"POST", "/payload", `{"points": [10, 11, 902, 903], "payload": {"refused": true}}`},
	"a whole payload":           {"PUT", "/payload", `{"points": [12, 13, 902, 903], "payload": {"refused": true}}`},
	"a field of a new point":    {"POST", "/payload/delete", `{"points": [14, 15, 902, 903], "keys": ["n"]}`},
	"all fields of a new point": {"POST", "/payload/clear", `{"points": [16, 17, 902, 903]}`},
	"a vector of a new point":   {"POST", "/vectors/delete", `{"points": [18, 19, 902, 903], "vector": ["dense"]}`},
}

// TestTheRefusedWritesInALogRestoreTheSource: Given each kind of refused write that does not end a log; When the log is
// restored; Then the points are those of the source, whether their segments were sealed or not.
func TestTheRefusedWritesInALogRestoreTheSource(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	for name, sealed := range map[string]bool{"appendable": false, "sealed": true} {
		t.Run(name, func(t *testing.T) {
			f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
			s.CreateTuned(t, 1)
			if sealed {
				s.Call(t, "PATCH", "/collections/tuned?timeout=120", `{"optimizers_config": {"indexing_threshold": 1}}`)
				s.awaitGraph(t, "tuned", 3*200)
			}
			f.works(t, "backup", s.flag)
			for kind, write := range refusedWrites {
				url := s.Servers[0].URL() + "/collections/tuned/points" + write[1] + "?wait=true"
				answer, err := resttest.SendJSON(t.Context(), apiKey, write[0], url, write[2])
				require.NoError(t, err)
				require.Contains(t, []int{http.StatusBadRequest, http.StatusNotFound}, answer.StatusCode, "%s: %s", kind, answer.Text)
			}
			f.continues(t, s)
			f.requireRestores(t, s, "tuned")
		})
	}
}
