package command

import (
	"context"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
)

type planOptions struct {
	observeFlags
	outputFlags
	replicas int
}

func (o *planOptions) addFlags(f *flags) {
	f.include(&o.observeFlags, &o.outputFlags)
	f.IntVar(&o.replicas, "replicas", -1, "number of pods to plan for")
}

func (o *planOptions) run(ctx context.Context, s *session, _ []string) error {
	switch {
	case o.replicas < 0:
		return commandline.Usage("set the number of pods to plan for with --replicas N")
	case o.replicas > o.replicasLimit:
		return commandline.Usage("--replicas: %d is more than the %d that the release has permissions for", o.replicas, o.replicasLimit)
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	resize := statusscreen.MakeResize(seen.snapshot, seen.state, seen.settings, seen.names.Pod, o.replicas)
	if err := o.show(s, resize); err != nil {
		return err
	}
	if !resize.Possible {
		return commandline.ErrReported
	}
	return nil
}
