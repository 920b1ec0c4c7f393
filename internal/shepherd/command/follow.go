package command

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/apikeys"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tokens"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/watch"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

type followOptions struct {
	serverFlags
	fileFlags
	controlFlags
	follower                                         standby.Options
	source, sourceCAFile, sourceKeyFile, statefulSet string
	metricsListen                                    string
}

func (o *followOptions) addFlags(f *flags) {
	f.include(&o.serverFlags, &o.fileFlags, &o.controlFlags)
	f.memoryLimit()
	f.StringVar(&o.statefulSet, "statefulset", "", "name of the standby's StatefulSet")
	f.must(&o.source, "source", "address of the primary's proxy, such as https://qdrant.eu.example.com:6333")
	f.StringVar(&o.sourceCAFile, "source-ca-file", "", "file with the CA bundle that verifies the source (default: the system's)")
	f.StringVar(&o.sourceKeyFile, "source-api-key-file", "", "file with the primary's API key (default: the standby's key)")
	f.StringVar(&o.metricsListen, "metrics-listen", watch.DefaultMetricsListen, "address on which to serve metrics")
	f.IntVar(&o.follower.Peers, "peers", 1, "least number of peers of the standby, which bounds its replication factors")
	f.StringSliceVar(&o.follower.Versions, "server-versions", nil, "versions of Qdrant that both clusters may have (default: any that has not failed check --features)")
	f.Var((*size)(&o.follower.MaxRate), "max-rate", "maximum average bytes per second from the primary, such as 50Mi; 0: unlimited")
	f.duration(&o.follower.Interval, "interval", time.Minute, "time from the start of one cycle to the next")
	f.duration(&o.follower.Patience, "patience", 5*time.Minute, "how long to wait for a source replica before another is copied whole")
	f.duration(&o.follower.RPO, "rpo", 5*time.Minute, "for alerts: maximum age of the copied writes")
	f.duration(&o.follower.DeletesRPO, "deletes-rpo", time.Hour, "for alerts: maximum age of the copied deletes")
}

func (o *followOptions) run(ctx context.Context, s *session, _ []string) (err error) {
	if o.follower.Interval <= 0 || o.follower.Peers < 1 {
		return commandline.Usage("--interval and --peers must be positive")
	}
	o.access.CAPending = true
	o.follower.Log = s.log
	if o.follower.Standby, err = o.servers(s, kube.Names{StatefulSet: o.statefulSet}); err != nil {
		return err
	}
	if err := o.connectSource(s); err != nil {
		return err
	}
	follower := standby.New(o.follower)
	registry := prometheus.NewRegistry()
	registry.MustRegister(follower)
	control := http.NewServeMux()
	control.Handle("PUT /", follower)
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error { return serveMetrics(running, o.metricsListen, registry, func() error { return nil }) })
	group.Go(func() error { return serve(running, "commands", o.address(), control) })
	group.Go(func() error { return follower.Run(running) })
	return untilStopped(ctx, group.Wait())
}

func (o *followOptions) connectSource(s *session) error {
	own, err := o.connect(s)
	if err != nil {
		return err
	}
	config := connect.Config{CAFile: o.sourceCAFile, Keys: own.Keys, Dial: s.Dial, KeepAlive: true}
	if o.sourceKeyFile != "" {
		config.Keys = apikeys.FromFiles(o.sourceKeyFile, "", s.log)
	}
	source, err := connect.New(config)
	if err != nil {
		return err
	}
	source.HTTP.Timeout = 0 // a shard may take hours
	var declared declaration.File
	if len(o.paths) > 0 {
		if declared, err = o.declarations(s); err != nil {
			return err
		}
	}
	o.follower.Primary = standby.ThroughProxy(o.source, source.HTTP)
	o.follower.Declarations = declared.Digests()
	o.follower.Warnings = func(ctx context.Context, peer *clusterapi.Client) []string {
		warnings := tokens.Mismatches(ctx, peer, declared.Tokens)
		isOwn := func(key string) bool { return slices.Contains(own.Keys.Keys(), key) }
		if !slices.ContainsFunc(source.Keys.Keys(), isOwn) {
			warnings = append(warnings, "the primary has another API key, so its keys and tokens do not work here: give both releases the same key")
		}
		return warnings
	}
	return nil
}
