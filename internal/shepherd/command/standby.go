package command

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

// controlFlags say where the follower takes commands.
type controlFlags struct{ port int }

func (o *controlFlags) addFlags(f *flags) {
	f.IntVar(&o.port, "control-port", ports.Number(ports.Follower), "loopback port on which the follower takes commands")
}

func (o *controlFlags) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(o.port)) }

type standbyStatusOptions struct {
	controlFlags
	outputFlags
}

func (o *standbyStatusOptions) addFlags(f *flags) { f.include(&o.controlFlags, &o.outputFlags) }

func (o *standbyStatusOptions) run(ctx context.Context, s *session, _ []string) error {
	status, err := standby.Request{Command: "status"}.Send(ctx, o.address(), s.Out)
	if err != nil {
		return err
	}
	return o.show(s, status)
}

type promoteOptions struct {
	controlFlags
	request standby.Request
}

func (o *promoteOptions) addFlags(f *flags) {
	f.include(&o.controlFlags)
	f.BoolVar(&o.request.Force, "force", false, "promote without the primary, and lose the writes that are not copied yet")
	f.BoolVar(&o.request.Rehearse, "rehearse", false, "like --force, but the primary goes on taking writes")
	f.StringSliceVar(&o.request.Ignore, "ignore", nil, "COLLECTION/SHARD to promote as it is: without a usable replica, or with points that may be deleted")
	f.BoolVar(&o.request.AllowDifferingReplicas, "allow-differing-replicas", false,
		"do not compare the primary's replicas, and lose the writes that the copied one lacks")
	f.BoolVar(&o.request.AllowDifferingDeclarations, "allow-differing-declarations", false,
		"promote although the regions' collections, aliases or auth.tokens differ; tend then applies the standby's")
	f.BoolVar(&o.request.KeepDeletedCollections, "keep-deleted-collections", false,
		"promote also the collections that the primary does not have")
	f.duration(&o.request.Timeout, "timeout", 30*time.Minute, "how long to wait")
}

func (o *promoteOptions) run(ctx context.Context, s *session, _ []string) error {
	o.request.Command = "promote"
	if _, err := o.request.Send(ctx, o.address(), s.Out); err != nil {
		return err
	}
	return s.printf("Promoted. Set standby.role=primary to take writes.\n")
}

type rejoinOptions struct {
	controlFlags
	request standby.Request
}

func (o *rejoinOptions) addFlags(f *flags) {
	f.include(&o.controlFlags)
	f.BoolVar(&o.request.Confirmed, "yes", false, "discard what is listed; without it, nothing changes")
	f.duration(&o.request.Timeout, "timeout", 30*time.Minute, "how long to wait")
}

func (o *rejoinOptions) run(ctx context.Context, s *session, args []string) error {
	o.request.Command = "rejoin"
	o.request.Collections = args
	if _, err := o.request.Send(ctx, o.address(), s.Out); err != nil {
		return err
	}
	if !o.request.Confirmed {
		return s.printf("Nothing has changed. Back up what you need, then repeat this with --yes.\n")
	}
	return s.printf("This cluster follows the primary. shepherd standby status shows the progress.\n")
}

type reclaimOptions struct {
	serverFlags
	statefulSet string
	confirmed   bool
}

func (o *reclaimOptions) addFlags(f *flags) {
	f.include(&o.serverFlags)
	f.StringVar(&o.statefulSet, "statefulset", "", "name of the StatefulSet")
	f.BoolVar(&o.confirmed, "yes", false, "take the role; without it, nothing changes")
}

func (o *reclaimOptions) run(ctx context.Context, s *session, _ []string) error {
	if !o.confirmed {
		return s.printf("Nothing has changed. With --yes, this cluster takes writes again, and the other region stops taking them.\n" +
			"The writes that only the other region has are lost when it rejoins.\n")
	}
	cluster, err := o.servers(s, kube.Names{StatefulSet: o.statefulSet})
	if err != nil {
		return err
	}
	term, err := standby.Reclaim(ctx, cluster)
	if err != nil {
		return err
	}
	return s.printf("This cluster has the term %d, and takes writes if it has standby.role=primary. Let the other region rejoin it.\n", term)
}

// lookoutFlags are those of the containers that guard the proxy of a primary.
type lookoutFlags struct {
	clusterFlags
	sourceFlags
	file string
}

func (o *lookoutFlags) addFlags(f *flags) {
	f.include(&o.clusterFlags, &o.sourceFlags)
	f.StringVar(&o.file, "stepped-down-file", "/shared/stepped-down", "with --source: file that exists while the proxy is to refuse writes")
}

// lookout has no other region without --source.
func (o *lookoutFlags) lookout(s *session) (*standby.Lookout, error) {
	o.access.CAPending = true
	own, err := o.connect(s)
	if err != nil {
		return nil, err
	}
	l := &standby.Lookout{Own: podsOf(own, o.names()), File: o.file, Log: s.log}
	if o.source == "" {
		return l, nil
	}
	source, err := o.connectSource(s, own, true)
	if err != nil {
		return nil, err
	}
	l.Other = standby.ThroughProxy(o.source, source.HTTP)
	return l, nil
}

type awaitPromotionOptions struct{ lookoutFlags }

func (o *awaitPromotionOptions) run(ctx context.Context, s *session, _ []string) error {
	lookout, err := o.lookout(s)
	if err != nil {
		return err
	}
	last := ""
	return wait.Until(ctx, "the promotion", wait.Options{Every: time.Second, Attempt: time.Minute}, func(ctx context.Context) error {
		err := standby.Open(ctx, lookout.Own)
		if err == nil && o.source != "" {
			err = lookout.Look(ctx)
		}
		if err != nil && err.Error() != last {
			last = err.Error()
			s.log.Warn("waiting: "+last, logfield.Error(err))
		}
		return err
	})
}

type watchTermOptions struct {
	lookoutFlags
	askedFile string
}

func (o *watchTermOptions) addFlags(f *flags) {
	f.include(&o.lookoutFlags)
	f.Require("source")
	f.StringVar(&o.askedFile, "asked-file", "", "file to write whenever the other region has answered, for proxy-metrics")
}

func (o *watchTermOptions) run(ctx context.Context, s *session, _ []string) error {
	lookout, err := o.lookout(s)
	if err != nil {
		return err
	}
	lookout.AskedFile = o.askedFile
	return untilStopped(ctx, lookout.Run(ctx))
}
