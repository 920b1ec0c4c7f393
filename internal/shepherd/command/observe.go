package command

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// observeFlags are those of tend and of the commands that see the cluster as it does.
type observeFlags struct {
	clusterFlags
	settings              decide.Settings
	quotas                string
	autoscaled, readNodes bool
}

func (o *observeFlags) addFlags(f *flags) {
	f.include(&o.clusterFlags)
	f.StringVar(&o.stateConfigMap, "state-configmap", "", "ConfigMap with the state of tend, which the guard and accept-loss use")
	f.StringVar((*string)(&o.settings.Strategy), "strategy", "count", "what to balance over the peers: count (of replicas), size, or none")
	f.BoolVar(&o.settings.ReplaceLostVolumes, "replace-lost-volumes", false, "replace peers that have lost their volume")
	f.BoolVar(&o.settings.DeleteClaims, "delete-claims", false, "delete the claims of a peer that is replaced")
	f.duration(&o.settings.LostNodeAfter, "lost-node-after", 0, "replace a peer whose local volume is on a node that has been unavailable for this long; 0: never")
	f.BoolVar(&o.settings.Grow, "grow", false, "expand claims to the sizes of their templates")
	f.duration(&o.settings.ResizeRestartAfter, "resize-restart-after", 5*time.Minute, "how long a file system may take to grow before its pod is restarted")
	f.StringSliceVar(&o.settings.Untouched, "untouched", nil, "collections that balancing does not move")
	f.BoolVar(&o.settings.DropSurplus, "drop-surplus", false, "drop replicas beyond the replication factor, including those that shepherd did not create")
	f.IntVar(&o.settings.MinReplicationFactor, "min-replication-factor", 0, "fewest replicas of each shard, whatever its collection asks for")
	f.IntVar(&o.settings.SparesUpTo, "spare-replicas-up-to", 0, "most replicas of a shard that gets spare ones, because its writes would need all others; 0: none")
	f.StringSliceVar(&o.settings.SparesExcept, "spare-replicas-except", nil, "collections that get no spare replicas")
	f.IntVar(&o.settings.Search.AbovePods, "search-replicas-above", 0, "number of pods above which large collections get search replicas; 0: never")
	f.Var((*size)(&o.settings.Search.Memory), "search-replicas-memory", "memory of each server, which limits its search and spare replicas")
	f.StringSliceVar(&o.settings.Search.Except, "search-replicas-except", nil, "collections that get no search replicas")
	f.BoolVar(&o.autoscaled, "autoscaled", false, "a HorizontalPodAutoscaler sets the number of pods: the command scale refuses to change it, and tend drains the pods that the autoscaler wants to remove")
	f.StringVar(&o.quotas, "quotas", "", `quotas of the cluster as PUT /quotas takes them, such as {"enabled":true,"max_disk_usage_percent":90}; without them, tend does not change the quotas`)
	f.BoolVar(&o.readNodes, "read-nodes", false, "read the zones of pods from their nodes")
	f.peerTimeout(&o.settings.PeerTimeout)
}

// parseSettings completes o.settings. Without --quotas, its quotas stay nil, and tend leaves those of the cluster alone.
func (o *observeFlags) parseSettings() error {
	if err := oneOf("strategy", string(o.settings.Strategy), string(plan.None), string(plan.Count), string(plan.Size)); err != nil || o.quotas == "" {
		return err
	}
	o.settings.Quotas = &clusterapi.Quotas{}
	decoder := json.NewDecoder(strings.NewReader(o.quotas))
	decoder.DisallowUnknownFields() // the server would ignore them
	if err := decoder.Decode(o.settings.Quotas); err != nil {
		return commandline.Usage("--quotas (%s): %q: %s", variable("quotas"), o.quotas, err)
	}
	return nil
}

// clients completes o.settings, and returns the clients of the servers and of the API server.
func (o *observeFlags) clients(s *session) (peers *connect.Cluster, client *kube.Client, err error) {
	if err := o.parseSettings(); err != nil {
		return nil, nil, err
	}
	if peers, err = o.connect(s); err != nil {
		return nil, nil, err
	}
	if client, err = o.kube(s); err != nil {
		return nil, nil, err
	}
	if o.readNodes {
		client.ReadNodes()
	}
	if o.settings.LostNodeAfter > 0 {
		client.ReadLocalVolumes()
	}
	if o.autoscaled {
		client.ReadAutoscaler()
	}
	return peers, client, nil
}

// observation holds what tend would see now.
type observation struct {
	names    kube.Names
	client   *kube.Client
	peers    *connect.Cluster
	snapshot decide.Snapshot
	state    topology.ClusterState
	settings decide.Settings
}

// observe asks Kubernetes and every server once.
func (o *observeFlags) observe(ctx context.Context, s *session) (seen observation, err error) {
	if seen.peers, seen.client, err = o.clients(s); err != nil {
		return seen, err
	}
	seen.names, seen.settings = o.names(), o.settings
	if seen.snapshot, err = tend.Gather(ctx, seen.client, seen.client, o.replicasLimit); err != nil {
		return seen, err
	}
	targets := tend.Targets(seen.snapshot, seen.names.Pod, func(pod string) tend.Peer { return seen.peers.Client(pod) })
	state, _ := topology.Observe(ctx, targets, connect.ObserveTimeout)
	seen.state = seen.snapshot.WithoutLostVoters(state).WithMinReplicas(o.settings.MinReplicationFactor)
	return seen, nil
}

func (o observation) decision() decide.Decision {
	return decide.Next(o.snapshot, o.state, decide.History{}, o.settings)
}

func (f *flags) peerTimeout(to *time.Duration) {
	f.duration(to, "peer-timeout", time.Minute, "the servers' cluster.grpc_timeout_ms, which is the least safe max_timeout of strict mode")
}
