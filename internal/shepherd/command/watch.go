package command

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup/wal"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/audit"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/changes"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
)

type watchOptions struct {
	clusterFlags
	config                 watch.Options
	tlsPeers, auditShipped bool
	transferLeadership     bool
	auditDirectory         string
}

func (o *watchOptions) addFlags(f *flags) {
	f.include(&o.clusterFlags)
	f.ownPod(&o.config.Pod)
	f.StringVar(&o.config.PodUID, "pod-uid", "", "UID of the pod: without it, a replacement pod with the same name is treated as this pod")
	f.StringVar(&o.config.ServerVersion, "server-version", "", "version of the server; beside a newer one, a replica that it cannot load is kept")
	f.StringVar(&o.config.Storage, "storage", "/qdrant/storage", "directory of the data volume")
	f.StringVar(&o.config.Shared, "shared", "/qdrant/shepherd", "directory shared with start and the server")
	f.StringVar(&o.config.ServerFiles, "server-files", "/qdrant/init", "with --fence-after: directory with the server's log of warnings, and the pipe of its start script")
	f.StringVar(&o.config.Listen, "listen", watch.DefaultListen, "address on which to serve probes and hooks")
	f.StringVar(&o.config.MetricsListen, "metrics-listen", watch.DefaultMetricsListen, "address on which to serve metrics")
	f.StringVar(&o.config.WALListen, "wal-listen", "", "address on which to serve the WAL to backups, which expect port "+ports.WAL+"; it needs an API key")
	f.StringVar(&o.config.ChangesListen, "changes-listen", "", "address on which to tell a standby the ids in the WAL; the proxy expects port "+ports.Changes)
	o.addLease(f)
	f.StringVar(&o.stateConfigMap, "state-configmap", "", "ConfigMap with the state of tend, which has the decisions of skip-entry")
	f.duration(&o.config.MaxWait, "max-wait", watch.DefaultMaxWait, "maximum time to delay the termination of the pod")
	f.duration(&o.config.CopyWait, "temporary-replicas-wait", 0, "how long a stop waits for temporary second replicas of its shards; 0: it asks for none")
	f.BoolVar(&o.transferLeadership, "transfer-leadership", false, "a leader hands over to another peer before a permitted stop")
	f.duration(&o.config.PermitFor, "permit-for", watch.DefaultPermitFor, "how long a stop permit lasts if it is not returned")
	f.duration(&o.config.Grace, "grace-period", watch.DefaultGrace, "the pod's termination grace period")
	f.duration(&o.config.MinHold, "prestop", 5*time.Second, "minimum time for which a deleted pod keeps serving requests")
	f.StringVar(&o.config.Certificates.Chain, "cert-file", "", "file with the certificate of the server; with it, --key-file and --ca-file are needed")
	f.StringVar(&o.config.Certificates.Key, "key-file", "", "file with the key of the certificate")
	f.BoolVar(&o.tlsPeers, "tls-peers", false, "peers use TLS between each other")
	f.BoolVar(&o.config.Certificates.Restart, "restart-for-certificates", false, "restart the server if its certificate was renewed")
	f.duration(&o.config.FenceAfter, "fence-after", 0, "stop the server when the pod has been isolated from its peers for this long; 0: never")
	f.duration(&o.config.FenceAloneFor, "fence-alone-for", 19*time.Second, "with --fence-after: how long to stop a server that acknowledges writes alone")
	f.BoolVar(&o.config.NodeFailure, "node-failure", false, "make connections to a lost peer fail at once, and get the pod's own replicas marked Dead after a power loss")
	f.StringVar(&o.auditDirectory, "audit-directory", "", "directory of the audit log, which shepherd audit searches while a peer is down")
	f.BoolVar(&o.auditShipped, "audit-ship", false, "export how much of the audit log has yet to be shipped")
	f.duration(&o.config.APIWait, "api-wait", watch.DefaultAPIWait, "how long to wait for an unreachable API server")
}

func (o *watchOptions) run(ctx context.Context, s *session, _ []string) error {
	o.access.OwnPod = o.config.Pod
	peers, err := o.connect(s)
	if err != nil {
		return err
	}
	if o.config.WALListen != "" && peers.Keys.Keyless() {
		return commandline.Usage("--wal-listen (%s) needs an API key: set --api-key-file", variable("wal-listen"))
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	c := o.config
	c.Names, c.Kubernetes, c.Permit = o.names(), client, client.Permit()
	c.Client, c.Domain, c.Dial, c.Log = peers.Client, peers.Domain, s.Dial, s.log
	c.ReadTwoReplicas = peers.ReadTwoReplicas
	c.MaxWait, c.Grace, c.PermitFor, c.APIWait = explicit(c.MaxWait), explicit(c.Grace), explicit(c.PermitFor), explicit(c.APIWait)
	c.Certificates.Authorities, c.Certificates.Host, c.Certificates.Dial = peers.CAFile, peers.Host(c.Pod), s.Dial
	c.Certificates.Ports = []int{ports.Number(ports.REST), ports.Number(ports.GRPC)}
	if o.tlsPeers {
		c.Certificates.Ports = append(c.Certificates.Ports, ports.Number(ports.Peers))
	}
	if o.transferLeadership {
		c.TransferLeadership = func(ctx context.Context, leader, successor clusterapi.PeerID) error {
			p2p, err := o.peerTLS(c.Certificates)
			if err != nil {
				return err
			}
			return peers.TransferLeadership(ctx, p2p, leader, successor)
		}
	}
	c.WAL = wal.Handler(c.Storage, peers.Keys.Keys)
	keys := peers.Keys.Keys
	if peers.Keys.Keyless() {
		keys = nil
	}
	c.Changes = changes.Handler(c.Storage, peers.Client(c.Pod), keys)
	if o.auditDirectory != "" {
		c.Audit = audit.Handler(o.auditDirectory, peers.Keys.Keys)
	}
	if o.auditShipped {
		c.Collectors = audit.Collectors(o.auditDirectory)
	}
	return untilStopped(ctx, watch.Run(ctx, c))
}

// peerTLS returns how a peer connects to another one, with the present files; nil if the peers use no TLS.
func (o *watchOptions) peerTLS(c watch.Certificates) (*tls.Config, error) {
	if !o.tlsPeers {
		return nil, nil
	}
	files, err := certs.Read(c.Chain, c.Key, c.Authorities)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	for _, authority := range files.Authorities {
		roots.AddCert(authority)
	}
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{files.Pair}, MinVersion: tls.VersionTLS12}, nil
}
