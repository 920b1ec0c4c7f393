package command

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup"
	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// storeFlags say where the backups are.
type storeFlags struct {
	store          store.Config
	publicKeys     []string
	signingKeyFile string
	dualStack      bool
	// incremental and incrementalLog are for all commands, because listings and checks depend on them too.
	incremental, incrementalLog bool
}

func (o *storeFlags) addFlags(f *flags) {
	f.StringVar(&o.store.Provider, "provider", store.S3, "kind of object store: s3, azure (Blob Storage), or gcs (Google Cloud Storage with a cloud identity)")
	f.StringVar(&o.store.Account, "account", "", "Azure storage account")
	f.StringVar(&o.store.Bucket, "bucket", "", "bucket or Azure container with the backups")
	f.StringVar(&o.store.Prefix, "prefix", "", "folder of this cluster in the bucket")
	f.StringVar(&o.store.Endpoint, "endpoint", "", "URL of the object store (default: that of Amazon, Azure or Google)")
	f.StringVar(&o.store.Region, "region", "", "region of the bucket (default: discovered from the store; for Amazon S3, starting in AWS_REGION)")
	f.BoolVar(&o.store.PathStyle, "path-style", false, "put the bucket into the path of requests, not into the host name")
	f.BoolVar(&o.store.VirtualHostedStyle, "virtual-hosted-style", false, "put the bucket into the host name (default: only for Amazon, Google and Alibaba)")
	f.BoolVar(&o.dualStack, "dual-stack", true, "without --endpoint, use Amazon's hosts for IPv4 and IPv6")
	f.StringVar(&o.store.CA, "store-ca", "", "private CA certificates of the object store, in PEM format")
	f.StringVar(&o.store.KMSKey, "kms-key", "", "key with which the store encrypts new objects (SSE-KMS)")
	f.StringVar(&o.store.Credentials.Directory, "credentials", "", "directory with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AZURE_STORAGE_KEY (default: the variables of these names, or else the cloud identity)")
	f.StringSliceVar(&o.publicKeys, "public-keys", nil, "Ed25519 public keys; a manifest must be signed by one of them")
	f.BoolVar(&o.incremental, "incremental", false, "new backups share sealed segments; existing ones of both kinds are always found")
	f.BoolVar(&o.incrementalLog, "incremental-log", false, "with --incremental: new backups add the entries of the WAL, which the sidecars serve")
	f.duration(&o.store.Patience, "store-patience", 4*time.Minute, "how long to retry a failing request to the store")
}

func (o *storeFlags) catalog(s *session) (c catalog.Catalog, err error) {
	if o.store.Bucket == "" {
		return c, commandline.Usage("set the bucket with %s or --bucket; in the chart, set backup.enabled", variable("bucket"))
	}
	var private []byte
	if o.signingKeyFile != "" {
		if private, err = os.ReadFile(o.signingKeyFile); err != nil {
			return c, fmt.Errorf("reading the signing key: %w", err)
		}
	}
	if c.Keys, err = catalog.ParseKeys(private, o.publicKeys); err != nil {
		return c, err
	}
	c.Incremental = o.incremental
	config := o.store
	config.Credentials.Env, config.Log, config.IPv4Only = s.Env, s.log, !o.dualStack
	c.Store, err = store.New(config)
	return c, err
}

// listBackups is for callers that must not wait long for a store that is away.
func (o *storeFlags) listBackups(ctx context.Context, s *session) (catalog.Backups, error) {
	c, err := o.catalog(s)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	defer c.Store.Close()
	return c.Overview(ctx, "")
}

// backupFlags also say whose backups count.
type backupFlags struct {
	storeFlags
	backupObject, cluster string
	takeOver              []string
}

func (o *backupFlags) addFlags(f *flags) {
	f.include(&o.storeFlags)
	f.StringVar(&o.backupObject, "backup-object", "", "name of the Lease that allows one backup, restore or prune at a time, and of the ConfigMap with their reports")
}

func (o *backupFlags) addTakeOver(f *flags) {
	f.StringSliceVar(&o.takeOver, "take-over", nil, "other clusters whose backups to treat as this cluster's own; shepherd backups lists them")
}

// ownClusters returns the cluster whose backups count, and those that it has taken over; nil if no cluster is known. In a
// release, the first is empty until its first backup.
func (o *backupFlags) ownClusters(ctx context.Context, s *session, release releaseFlags) ([]string, error) {
	cluster := o.cluster
	switch {
	case cluster != "":
	case o.backupObject != "":
		client, err := release.kube(s)
		if err != nil {
			return nil, err
		}
		reports, err := client.ConfigMap(ctx, o.backupObject)
		if err != nil {
			return nil, err
		}
		cluster = job.Read(reports, job.Backup).Cluster
	case len(o.takeOver) > 0:
		return nil, commandline.Usage("--take-over needs --cluster outside a release")
	default:
		return nil, nil
	}
	return append([]string{cluster}, o.takeOver...), nil
}

// listOwnBackups leaves out the backups of other clusters, which are no recovery points of this one.
func (o *backupFlags) listOwnBackups(ctx context.Context, s *session, release releaseFlags) (catalog.Backups, error) {
	list, err := o.listBackups(ctx, s)
	if err != nil {
		return nil, err
	}
	clusters, err := o.ownClusters(ctx, s, release)
	if clusters != nil {
		list = list.Of(clusters...)
	}
	return list, err
}

// backupJobFlags are those of a command that runs as a Job of a release, or without Kubernetes.
type backupJobFlags struct {
	releaseFlags
	backupFlags
	pod    string
	dryRun bool
}

func (o *backupJobFlags) addFlags(f *flags) {
	f.memoryLimit()
	f.include(&o.backupFlags)
	f.StringVar(&o.namespace, "namespace", "", "namespace of the release")
	f.StringVar(&o.statefulSet, "statefulset", "", "name of the StatefulSet")
	f.StringVar(&o.pod, "pod", "", "name of the pod that this runs in")
}

func (o *backupJobFlags) runner(s *session, name string, maxRate int64) job.Runner {
	return s.runner(job.Runner{Name: name, Unit: "shards", Object: o.backupObject, Pod: o.pod, Release: o.names(), DryRun: o.dryRun, MaxRate: maxRate})
}

// runner connects a runner to the process.
func (s *session) runner(r job.Runner) job.Runner {
	r.Connect, r.Out, r.Err, r.Log = s.Connect, s.Out, s.Err, s.log
	return r
}

// serverFlags say where the peers are, for a command that needs no Kubernetes.
type serverFlags struct {
	accessFlags
	urls []string
}

func (o *serverFlags) addFlags(f *flags) {
	f.include(&o.accessFlags)
	f.StringVar(&o.access.Domain, "domain", "", "domain of the pods: POD.DOMAIN is the host name of a pod")
	f.StringSliceVar(&o.urls, "url", nil, "REST address of each peer, instead of --statefulset and --domain")
}

// seeds is how many pods are asked for the list of peers.
const seeds = 3

// servers returns the cluster that the flags name.
func (o *serverFlags) servers(s *session, names kube.Names) (c clusterclient.Cluster, err error) {
	peers, err := o.connect(s)
	if err != nil {
		return c, err
	}
	peers.HTTP.Timeout = 0 // a shard may take hours
	switch {
	case len(o.urls) > 0:
		for _, address := range o.urls {
			c.Seeds = append(c.Seeds, clusterapi.NewWithHTTP(address, "", peers.HTTP))
		}
	case names.StatefulSet == "" || o.access.Domain == "":
		return c, commandline.Usage("name the servers with --url, or with --statefulset and --domain")
	default:
		c = podsOf(peers, names)
	}
	return c, nil
}

// podsOf returns the cluster in the pods of a StatefulSet.
func podsOf(peers *connect.Cluster, names kube.Names) (c clusterclient.Cluster) {
	for ordinal := range seeds {
		c.Seeds = append(c.Seeds, peers.Client(names.Pod(ordinal)))
	}
	c.Reach = func(peer clusterapi.Peer) *clusterapi.Client {
		_, host, _ := strings.Cut(peer.URI, "://")
		pod, _, _ := strings.Cut(host, ".")
		return peers.Client(pod)
	}
	return c
}

// copyFlags are those of a command that copies shards.
type copyFlags struct {
	serverFlags
	parallel int
	maxRate  int64
	patience time.Duration
}

func (o *copyFlags) addFlags(f *flags) {
	f.include(&o.serverFlags)
	f.IntVar(&o.parallel, "parallel", 2, "number of shards that are copied at the same time")
	f.Var((*size)(&o.maxRate), "max-rate", "maximum snapshot bytes per second, such as 50Mi; 0: unlimited")
	f.duration(&o.patience, "patience", 10*time.Minute, "how long to retry a failing shard")
}

func (o *copyFlags) copier(s *session, names kube.Names, bucket storeFlags, progress *backup.Progress) (j backup.Job, err error) {
	if o.parallel < 1 {
		return j, commandline.Usage("--parallel (%s): %d is less than 1", variable("parallel"), o.parallel)
	}
	j = backup.Job{Parallel: o.parallel, Progress: progress, Log: s.log}
	if j.Cluster, err = o.servers(s, names); err != nil {
		return j, err
	}
	j.Cluster.Patience = o.patience
	j.Catalog, err = bucket.catalog(s)
	return j, err
}

// identityFlags name the keys that decrypt a backup.
type identityFlags struct{ identityFile string }

func (o *identityFlags) addFlags(f *flags) {
	f.StringVar(&o.identityFile, "identity-file", "", "file with the age private keys; - is standard input")
}

func (o *identityFlags) identities(s *session) (archive.Identities, error) {
	switch o.identityFile {
	case "":
		return nil, nil
	case "-":
		return archive.ParseIdentities(s.In)
	}
	file, err := os.Open(o.identityFile)
	if err != nil {
		return nil, fmt.Errorf("reading the identities: %w; in the chart, they are the entry identity of the Job's Secret", err)
	}
	defer func() { _ = file.Close() }()
	return archive.ParseIdentities(file)
}
