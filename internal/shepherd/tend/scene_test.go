package tend

import (
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/clustertest"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// scene is a cluster with what Kubernetes reports of it.
type scene struct {
	*clustertest.Cluster
	f decide.Snapshot
	h decide.History
}

func wellScene(n int) *scene {
	c := clustertest.New(n)
	return &scene{Cluster: c, f: decide.Snapshot{StatefulSet: kube.StatefulSet{UID: "set", Replicas: n}, Pods: c.Pods(), Claims: c.Claims()}}
}

var now = clustertest.Now
