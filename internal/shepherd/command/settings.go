package command

import (
	"cmp"
	"log/slog"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/consistency"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/job"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
)

// settings has the values of all flags; each sub-command defines those that it uses.
type settings struct {
	process             Process
	log                 *slog.Logger
	logLevel, logFormat string

	// The release's objects.
	namespace, statefulSet, pod, podUID string
	lease, leaderLease, stateConfigMap  string
	replicasLimit                       int
	readNodes                           bool

	// The servers and the directories of the pod.
	domain, scheme, p2pScheme, caFile string
	apiKey, apiKeyFile, altAPIKeyFile string
	clustered                         bool
	serverVersion                     string
	storage, shared                   string

	audit                                                                     auditSettings
	listen, metricsListen                                                     string
	proxyStatus, proxyCertificate                                             string
	certFile, keyFile                                                         string
	tlsPeers, restart                                                         bool
	maxWait, permitFor, gracePeriod, preStop, apiWait, setAsideKeep, interval time.Duration

	memory                            int64
	confirm, maxConcurrentTransfers   int
	strategy, transferMethod          string
	replaceLostVolumes, dryRun        bool
	dropSurplus, deleteClaims, grow   bool
	lostNodeAfter, resizeRestartAfter time.Duration
	untouched                         []string
	quotas                            string

	// Commands for people and hooks.
	output, service, secret string
	upgrade                 string
	replicas                int
	yes, cancel, noWait     bool
	autoscaled              bool
	lostPods                []string
	confirmed               string
	timeout                 time.Duration
	secretKeys              []string

	fenceAfter      time.Duration
	compare         consistency.Settings
	tls             tlsSettings
	backup          backupSettings
	volumeSnapshots volumeSnapshotSettings
}

func (f *flags) cluster() {
	s := f.settings
	f.must(&s.statefulSet, "statefulset", "name of the StatefulSet")
	f.must(&s.domain, "domain", "domain of the pods: POD.DOMAIN is the host name of a pod")
	f.access()
}

// access defines how to talk to a server.
func (f *flags) access() {
	s := f.settings
	f.StringVar(&s.scheme, "scheme", "http", "scheme of the REST API: http or https")
	f.StringVar(&s.caFile, "ca-file", "", "file with the certificate authorities that signed the servers' certificates")
	f.StringVar(&s.apiKeyFile, "api-key-file", "", "file with the API key, read again when it changes; without it, SHEPHERD_API_KEY is the key")
	f.StringVar(&s.altAPIKeyFile, "alt-api-key-file", "", "file with another API key, for servers that refuse the first one; it can be missing")
}

func (f *flags) memoryLimit() {
	f.Int64Var(&f.settings.memory, "memory", 0, "memory limit of the container in bytes, of which a tenth stays free of Go's; 0: unlimited")
}

func (f *flags) kubernetes() {
	f.optionalKubernetes()
	f.Require("namespace")
}

func (f *flags) optionalKubernetes() {
	s := f.settings
	f.memoryLimit()
	f.StringVar(&s.namespace, "namespace", "", "namespace of the release")
	f.IntVar(&s.replicasLimit, "replicas-limit", start.DefaultReplicasLimit, "highest number of pods that the release can have")
}

func (f *flags) ownPod() {
	f.must(&f.settings.pod, "pod", "name of the pod that this runs in")
}

// planning defines the flags that decide on moves.
func (f *flags) planning() {
	s := f.settings
	f.StringVar(&s.stateConfigMap, "state-configmap", "", "ConfigMap of the guard and of accept-loss")
	f.StringVar(&s.strategy, "strategy", "count", "what to balance over the peers: count (of replicas), size, or none")
	f.BoolVar(&s.replaceLostVolumes, "replace-lost-volumes", false, "replace peers that have lost their volume")
	f.BoolVar(&s.deleteClaims, "delete-claims", false, "delete the claims of a peer that is replaced")
	f.duration(&s.lostNodeAfter, "lost-node-after", 0, "replace a peer whose local volume is on a node that has been away for so long; 0: never")
	f.BoolVar(&s.grow, "grow", false, "grow claims to the sizes of their templates")
	f.duration(&s.resizeRestartAfter, "resize-restart-after", 5*time.Minute, "how long a file system may take to grow before its pod is restarted")
	f.StringSliceVar(&s.untouched, "untouched", nil, "collections that balancing does not move")
	f.BoolVar(&s.dropSurplus, "drop-surplus", false, "drop replicas beyond the replication factor, also those that shepherd did not make")
	f.BoolVar(&s.autoscaled, "autoscaled", false, "a HorizontalPodAutoscaler sets the number of pods: the command scale refuses to change it, and tend drains the pods that the autoscaler wants to remove")
	f.StringVar(&s.quotas, "quotas", "", `quotas of the cluster as PUT /quotas takes them, such as {"enabled":true,"max_disk_usage_percent":90}; without them, tend does not change the quotas`)
	f.BoolVar(&s.readNodes, "read-nodes", false, "read the zones of pods from their nodes")
}

func (s *settings) names() kube.Names {
	return kube.Names{
		Namespace:   s.namespace,
		StatefulSet: s.statefulSet,
		Lease:       cmp.Or(s.lease, s.statefulSet+"-stop"),
		Leader:      cmp.Or(s.leaderLease, s.statefulSet+"-tend"),
		State:       cmp.Or(s.stateConfigMap, s.statefulSet+"-tend"),
	}
}

// kube returns a client of the API server.
func (s *settings) kube() (*kube.Client, error) {
	api, err := s.process.Connect()
	if err != nil {
		return nil, err
	}
	client := kube.New(api, s.names())
	if s.readNodes {
		client.ReadNodes()
	}
	if s.lostNodeAfter > 0 {
		client.ReadLocalVolumes()
	}
	if s.autoscaled {
		client.ReadAutoscaler()
	}
	return client, nil
}

// explicit preserves an explicit 0: the zero value of an option means its default.
func explicit(d time.Duration) time.Duration { return max(d, time.Nanosecond) }

func (s *settings) runner(object, name, unit string) job.Runner {
	return job.Runner{
		Name: name, Unit: unit, Object: object, Pod: s.pod, Release: s.names(), Connect: s.process.Connect,
		DryRun: s.dryRun, MaxRate: s.backup.maxRate, Out: s.process.Out, Err: s.process.Err, Log: s.log,
	}
}
