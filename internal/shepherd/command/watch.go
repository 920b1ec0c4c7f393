package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
)

func watchCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		s := f.settings
		f.cluster()
		f.kubernetes()
		f.ownPod()
		f.StringVar(&s.podUID, "pod-uid", "", "UID of the pod: without it, another pod of this name counts as this one")
		f.StringVar(&s.storage, "storage", "/qdrant/storage", "directory of the data volume")
		f.StringVar(&s.shared, "shared", "/qdrant/shepherd", "directory shared with start and the server")
		f.StringVar(&s.listen, "listen", watch.DefaultListen, "address on which to serve probes and hooks")
		f.StringVar(&s.metricsListen, "metrics-listen", watch.DefaultMetricsListen, "address on which to serve metrics")
		f.StringVar(&s.lease, "lease", "", "Lease of the stop permit (default: the StatefulSet's name with -stop)")
		f.duration(&s.maxWait, "max-wait", watch.DefaultMaxWait, "how long a stop can be held")
		f.duration(&s.permitFor, "permit-for", watch.DefaultPermitFor, "how long a stop permit lasts if it is not returned")
		f.duration(&s.gracePeriod, "grace-period", watch.DefaultGrace, "the pod's termination grace period")
		f.duration(&s.preStop, "prestop", 5*time.Second, "minimum time for which a deleted pod keeps answering")
		f.StringVar(&s.certFile, "cert-file", "", "file with the certificate of the server; with it, --key-file and --ca-file are needed")
		f.StringVar(&s.keyFile, "key-file", "", "file with the key of the certificate")
		f.BoolVar(&s.tlsPeers, "tls-peers", false, "peers use TLS between each other")
		f.BoolVar(&s.restart, "restart-for-certificates", false, "restart the server if its certificate was renewed")
		f.duration(&s.fenceAfter, "fence-after", 0, "end the server when the pod has been cut off from its peers for so long; 0: never")
		f.duration(&s.apiWait, "api-wait", watch.DefaultAPIWait, "how long to wait for an API server that does not answer")
	}
	return b.command("watch", "Decide when this pod is ready and when it may stop (sidecar)", commandline.Arguments(0, 0), define, runWatch)
}

func runWatch(ctx context.Context, s *settings, _ []string) error {
	peers, err := s.peers(s.pod)
	if err != nil {
		return err
	}
	client, err := s.kube()
	if err != nil {
		return err
	}
	return untilStopped(ctx, watch.Run(ctx, watch.Options{
		Names:         s.names(),
		Pod:           s.pod,
		PodUID:        s.podUID,
		Client:        peers.Client,
		Kubernetes:    client,
		Permit:        client.Permit(),
		Shared:        s.shared,
		Storage:       s.storage,
		Certificates:  s.certificates(),
		FenceAfter:    s.fenceAfter,
		Domain:        s.domain,
		Dial:          s.process.Dial,
		Listen:        s.listen,
		MetricsListen: s.metricsListen,
		MaxWait:       explicit(s.maxWait),
		Grace:         explicit(s.gracePeriod),
		MinHold:       s.preStop,
		PermitFor:     explicit(s.permitFor),
		APIWait:       explicit(s.apiWait),
		Log:           s.log,
	}))
}

// certificates returns the ports that speak TLS, and the files of their certificate.
func (s *settings) certificates() watch.Certificates {
	ports := []int{6333, 6334}
	if s.tlsPeers {
		ports = append(ports, 6335)
	}
	return watch.Certificates{
		Chain: s.certFile, Key: s.keyFile, Authorities: s.caFile, Ports: ports, Host: s.pod + "." + s.domain, Restart: s.restart, Dial: s.process.Dial,
	}
}
