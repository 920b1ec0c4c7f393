package command

import (
	"context"
	"fmt"
	"os"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/hosts"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

type startOptions struct {
	clusterFlags
	config                 start.Options
	p2pScheme              string
	clustered, nodeFailure bool
}

func (o *startOptions) addFlags(f *flags) {
	f.include(&o.clusterFlags)
	f.ownPod(&o.config.Pod)
	f.StringVar(&o.config.PodUID, "pod-uid", "", "UID of the pod: tend ignores what an earlier pod of this name left on the claim")
	f.StringVar(&o.p2pScheme, "p2p-scheme", "http", "scheme of the addresses that peers use for each other: http or https")
	f.restrict("p2p-scheme", "http", "https")
	f.BoolVar(&o.clustered, "cluster", true, "the servers run as a cluster")
	f.StringVar(&o.config.Server, "server-version", "", "version of the server, such as 1.19.0; an empty or unknown version is not checked")
	f.StringVar(&o.config.AllowUntestedMinor, "allow-untested-minor", "", "a later minor version than the supported ones, which the server may have")
	f.BoolVar(&o.config.AllowUnclusteredData, "allow-unclustered-data", false,
		"start on collections that were created without cluster mode, although Qdrant can erase them later")
	f.StringVar(&o.config.Storage, "storage", "/qdrant/storage", "the server's data directory")
	f.StringVar(&o.config.Shared, "shared", "/qdrant/shepherd", "directory shared with the server and watch")
	f.BoolVar(&o.nodeFailure, "node-failure", false, "write the server's /etc/hosts into the shared directory, where watch diverts the names of lost peers")
	f.duration(&o.config.APIWait, "api-wait", start.DefaultAPIWait, "how long to wait for an unreachable API server")
	f.duration(&o.config.SetAsideKeep, "set-aside-keep", start.DefaultSetAsideKeep, "how long to keep a state that was set aside on the volume")
}

func (o *startOptions) run(ctx context.Context, s *session, _ []string) error {
	peers, err := o.connectBeforeKeys(s)
	if err != nil {
		return err
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	c := o.config
	c.Names, c.Kubernetes, c.ReplicasLimit = o.names(), client, o.replicasLimit
	c.Client, c.URI, c.Keyless = peers.Client, peers.PeerURI(o.p2pScheme), peers.Keys.Missing
	c.APIWait, c.SetAsideKeep = explicit(c.APIWait), explicit(c.SetAsideKeep)
	c.Single, c.Log = !o.clustered, s.log
	if o.nodeFailure {
		if err := o.prepareHosts(peers); err != nil {
			return err
		}
	}
	return start.Run(ctx, c)
}

// prepareHosts takes this container's own file, because the kubelet gives none to a container that mounts something there.
func (o *startOptions) prepareHosts(peers *connect.Cluster) error {
	kubelets, err := os.ReadFile("/etc/hosts")
	if err != nil {
		return fmt.Errorf("preparing the server's hosts file: %w", err)
	}
	var others []string
	for ordinal := range o.replicasLimit {
		if pod := o.names().Pod(ordinal); pod != o.config.Pod {
			others = append(others, peers.Host(pod))
		}
	}
	return hosts.Prepare(o.config.Shared, kubelets, others)
}
