package command

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// backupSettings are those that the commands for backups share.
type backupSettings struct {
	store                        store.Config
	publicKeys, urls             []string
	signingKeyFile, identityFile string
	// object names the Lease and the ConfigMap of the Jobs.
	object    string
	parallel  int
	maxRate   int64
	patience  time.Duration
	dualStack bool
	// cluster and takeOver say whose backups count.
	cluster  string
	takeOver []string
	rpo      time.Duration
	// monitor is nil except in tend.
	monitor *job.BackupMonitor
}

// size parses amounts of bytes as Kubernetes writes them.
type size int64

func (s *size) Set(text string) error {
	amount, err := resource.ParseQuantity(text)
	if err != nil || amount.Sign() < 0 {
		return fmt.Errorf("%q is no size such as 16Mi", text)
	}
	*s = size(amount.Value())
	return nil
}

func (s *size) String() string { return resource.NewQuantity(int64(*s), resource.BinarySI).String() }

func (s *size) Type() string { return "size" }

// store defines where the backups are.
func (f *flags) store() {
	b := &f.settings.backup
	f.StringVar(&b.store.Bucket, "bucket", "", "bucket with the backups")
	f.StringVar(&b.store.Prefix, "prefix", "", "folder of this cluster in the bucket")
	f.StringVar(&b.store.Endpoint, "endpoint", "", "URL of the object store (default: Amazon S3)")
	f.StringVar(&b.store.Region, "region", "", "region of the bucket (default: the store is asked; Amazon first in AWS_REGION)")
	f.BoolVar(&b.store.PathStyle, "path-style", false, "put the bucket into the path of requests, not into the host name")
	f.BoolVar(&b.store.VirtualHostedStyle, "virtual-hosted-style", false, "put the bucket into the host name (default: only for Amazon, Google and Alibaba)")
	f.BoolVar(&b.dualStack, "dual-stack", true, "without --endpoint, use Amazon's hosts for IPv4 and IPv6")
	f.StringVar(&b.store.CA, "store-ca", "", "private certificate authorities of the store, as PEM text")
	f.StringVar(&b.store.KMSKey, "kms-key", "", "key with which the store encrypts new objects (SSE-KMS)")
	f.StringVar(&b.store.Credentials.Directory, "credentials", "", "directory with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (default: the variables of these names, or else the cloud identity)")
	f.StringSliceVar(&b.publicKeys, "public-keys", nil, "Ed25519 keys of which one must have signed a manifest")
	f.duration(&b.store.Patience, "store-patience", 4*time.Minute, "how long a failing request to the store is repeated")
}

func (f *flags) takeOver() {
	f.StringSliceVar(&f.settings.backup.takeOver, "take-over", nil, "other clusters whose backups count as those of this one; shepherd backups lists them")
}

// ownClusters returns the cluster whose backups count, and those that it has taken over; nil if no cluster is known. In a
// release, the first is empty until its first backup.
func (s *settings) ownClusters(ctx context.Context) ([]string, error) {
	b := s.backup
	switch {
	case b.cluster != "":
	case b.object != "":
		client, err := s.kube()
		if err != nil {
			return nil, err
		}
		reports, err := client.ConfigMap(ctx, b.object)
		if err != nil {
			return nil, err
		}
		b.cluster = job.Read(reports, job.Backup).Cluster
	case len(b.takeOver) > 0:
		return nil, commandline.Usage("--take-over needs --cluster outside a release")
	default:
		return nil, nil
	}
	return append([]string{b.cluster}, b.takeOver...), nil
}

// listOwnBackups leaves out the backups of other clusters, which are no recovery points of this one.
func (s *settings) listOwnBackups(ctx context.Context) (catalog.Backups, error) {
	list, err := s.listBackups(ctx)
	if err != nil {
		return nil, err
	}
	clusters, err := s.ownClusters(ctx)
	if clusters != nil {
		list = list.Of(clusters...)
	}
	return list, err
}

func (f *flags) backupObject() {
	f.StringVar(&f.settings.backup.object, "backup-object", "", "name of the Lease that admits one backup, restore or prune at a time, and of the ConfigMap with their reports")
}

// operation defines the flags of a command that runs as a Job of a release, or without Kubernetes.
func (f *flags) operation() {
	s := f.settings
	f.store()
	f.memoryLimit()
	f.backupObject()
	f.StringVar(&s.namespace, "namespace", "", "namespace of the release")
	f.StringVar(&s.statefulSet, "statefulset", "", "name of the StatefulSet")
	f.StringVar(&s.pod, "pod", "", "name of the pod that this runs in")
}

// servers defines where the peers are, for a command that needs no Kubernetes.
func (f *flags) servers() {
	s, b := f.settings, &f.settings.backup
	f.access()
	f.StringVar(&s.domain, "domain", "", "domain of the pods: POD.DOMAIN is the host name of a pod")
	f.StringSliceVar(&b.urls, "url", nil, "REST address of each peer, instead of --statefulset and --domain")
}

// copying defines the flags of a command that copies shards.
func (f *flags) copying() {
	b := &f.settings.backup
	f.servers()
	f.IntVar(&b.parallel, "parallel", 2, "number of shards that are copied at the same time")
	f.Var((*size)(&b.maxRate), "max-rate", "bytes of snapshots a second, such as 50Mi; 0: unlimited")
	f.duration(&b.patience, "patience", 10*time.Minute, "how long a failing shard is tried again")
}

// monitoring defines what tend needs to export the state of the backups.
func (f *flags) monitoring() {
	m := &job.BackupMonitor{}
	f.settings.backup.monitor = m
	f.store()
	f.backupObject()
	f.takeOver()
	f.duration(&m.Interval, "list-backups-every", 5*time.Minute, "interval between two listings of the backups and of the volume snapshots")
	f.duration(&m.RPO, "rpo", defaultRPO, "for alerts: how old the newest backup may be")
	f.duration(&m.RTO, "rto", 0, "for alerts: how long a restore may take")
	f.duration(&m.VerifyWithin, "verify-within", 0, "for alerts: how old the newest verified backup may be")
}

func (s *settings) monitorBackups(ctx context.Context, client *kube.Client, registerer prometheus.Registerer) error {
	m := s.backup.monitor
	m.List, m.Log = s.listOwnBackups, s.log
	m.Reports = func(ctx context.Context) (map[string]string, error) { return client.ConfigMap(ctx, s.backup.object) }
	return m.Run(ctx, registerer)
}

func (f *flags) identity() {
	f.StringVar(&f.settings.backup.identityFile, "identity-file", "", "file with the private keys of age; - is standard input")
}

func (s *settings) catalog() (c catalog.Catalog, err error) {
	b := s.backup
	if b.store.Bucket == "" {
		return c, commandline.Usage("set the bucket with %s or --bucket; in the chart, set backup.enabled", variable("bucket"))
	}
	var private []byte
	if b.signingKeyFile != "" {
		if private, err = os.ReadFile(b.signingKeyFile); err != nil {
			return c, fmt.Errorf("reading the signing key: %w", err)
		}
	}
	if c.Keys, err = catalog.ParseKeys(private, b.publicKeys); err != nil {
		return c, err
	}
	b.store.Credentials.Env, b.store.Log, b.store.IPv4Only = s.process.Env, s.log, !b.dualStack
	c.Store, err = store.New(b.store)
	return c, err
}

// listBackups is for callers that must not wait long for a store that is away.
func (s *settings) listBackups(ctx context.Context) (catalog.Backups, error) {
	c, err := s.catalog()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	defer c.Store.Close()
	return c.List(ctx)
}

func (s *settings) identities() (archive.Identities, error) {
	switch s.backup.identityFile {
	case "":
		return nil, nil
	case "-":
		return archive.ParseIdentities(s.process.In)
	}
	file, err := os.Open(s.backup.identityFile)
	if err != nil {
		return nil, fmt.Errorf("reading the identities: %w; in the chart, they are the entry identity of the Job's Secret", err)
	}
	defer func() { _ = file.Close() }()
	return archive.ParseIdentities(file)
}

// seeds is how many pods are asked for the list of peers.
const seeds = 3

func (s *settings) job(progress *backup.Progress) (j backup.Job, err error) {
	b := s.backup
	if b.parallel < 1 {
		return j, commandline.Usage("--parallel (%s): %d is less than 1", variable("parallel"), b.parallel)
	}
	j = backup.Job{Parallel: b.parallel, Progress: progress, Log: s.log}
	if j.Cluster, err = s.servers(); err != nil {
		return j, err
	}
	j.Catalog, err = s.catalog()
	return j, err
}

// servers returns the cluster that the flags name.
func (s *settings) servers() (backup.Cluster, error) {
	b := s.backup
	c := backup.Cluster{Patience: b.patience}
	peers, err := s.peers("")
	if err != nil {
		return c, err
	}
	peers.HTTP.Timeout = 0 // a shard may take hours
	switch {
	case len(b.urls) > 0:
		for _, address := range b.urls {
			c.Seeds = append(c.Seeds, clusterapi.NewWithHTTP(address, "", peers.HTTP))
		}
	case s.statefulSet == "" || s.domain == "":
		return c, commandline.Usage("name the servers with --url, or with --statefulset and --domain")
	default:
		for ordinal := range seeds {
			c.Seeds = append(c.Seeds, peers.Client(s.names().Pod(ordinal)))
		}
		c.Reach = func(peer clusterapi.Peer) *clusterapi.Client {
			_, host, _ := strings.Cut(peer.URI, "://")
			pod, _, _ := strings.Cut(host, ".")
			return peers.Client(pod)
		}
	}
	return c, nil
}
