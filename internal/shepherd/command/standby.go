package command

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/standby"
)

// controlFlags say where the follower takes commands.
type controlFlags struct{ port int }

func (o *controlFlags) addFlags(f *flags) {
	f.IntVar(&o.port, "control-port", 6340, "loopback port on which the follower takes commands")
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
	f.StringSliceVar(&o.request.Ignore, "ignore", nil, "COLLECTION/SHARD without a usable replica, which is left for shepherd accept-loss or repair")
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

type awaitPromotionOptions struct{ clusterFlags }

func (o *awaitPromotionOptions) run(ctx context.Context, s *session, _ []string) error {
	o.access.CAPending = true
	peers, err := o.connect(s)
	if err != nil {
		return err
	}
	last := ""
	return wait.Until(ctx, "the promotion", wait.Options{Every: time.Second, Attempt: time.Minute}, func(ctx context.Context) error {
		err := standby.Open(ctx, podsOf(peers, o.names()))
		if err != nil && err.Error() != last {
			last = err.Error()
			s.log.Warn("waiting: "+last, logfield.Error(err))
		}
		return err
	})
}
