package clusterstub

import (
	"encoding/json"
	"net/http"
	"path"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// answerForSnapshots lists a directory of snapshots as a server with S3 does: with the names of all that is below it.
func (c *Cluster) answerForSnapshots(w http.ResponseWriter, r Request) {
	asked := strings.TrimPrefix(r.Line, "GET ")
	listed := []object{}
	for _, snapshot := range c.Snapshots[r.Peer] {
		if snapshot == asked {
			writeSnapshot(w, Content{})
			return
		}
		if strings.HasPrefix(snapshot, strings.TrimSuffix(asked, "snapshots")) {
			listed = append(listed, object{"name": path.Base(snapshot)})
		}
	}
	if path.Base(asked) != "snapshots" {
		http.Error(w, "it does not exist", http.StatusNotFound)
		return
	}
	_ = json.NewEncoder(w).Encode(object{"result": listed})
}

func (c *Cluster) runningSnapshots(peer clusterapi.PeerID) []object {
	if c.Snapshotting[peer] == "" {
		return nil
	}
	return []object{{"id": c.Snapshotting[peer], "running_snapshots": 1}}
}
