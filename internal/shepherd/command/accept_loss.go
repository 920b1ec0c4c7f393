package command

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type acceptLossOptions struct {
	observeFlags
	yes bool
}

func (o *acceptLossOptions) addFlags(f *flags) {
	f.include(&o.observeFlags)
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
}

func (o *acceptLossOptions) run(ctx context.Context, s *session, args []string) error {
	var shards []plan.ShardName
	for _, arg := range args {
		shard, ok := protocol.ParseShard(arg)
		if !ok {
			return commandline.Usage("%q is not of the form COLLECTION/SHARD, such as words/3", arg)
		}
		shards = append(shards, shard)
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	var losses []decide.ShardLoss
	for _, name := range shards {
		loss, err := decide.AssessLoss(seen.state, name)
		if err != nil {
			return err
		}
		losses = append(losses, loss)
	}
	out := &strings.Builder{}
	fmt.Fprintln(out, "These shards will be given up. Their points will be lost for good, and each shard will be created again, empty:")
	for _, loss := range losses {
		fmt.Fprintln(out, " ", loss.Text)
	}
	if !o.settings.ReplaceLostVolumes && seen.snapshot.Replacement == nil && o.settings.LostNodeAfter == 0 {
		fmt.Fprintln(out, "shepherd replaces peers that lost their volume only with recovery.replaceLostVolumes, which is off; until you turn it on, nothing will change.")
	}
	if !o.yes {
		fmt.Fprint(out, "Type yes to continue: ")
	}
	if _, err := fmt.Fprint(s.Out, out.String()); err != nil {
		return fmt.Errorf("asking: %w", err)
	}
	if !o.yes && s.answer() != "yes" {
		_, _ = fmt.Fprintln(s.Out, "\nNot accepted; nothing was changed.")
		return commandline.ErrReported
	}
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { decide.AcceptLosses(data, losses) }); err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.Out, "Accepted. `shepherd status` shows the progress of the recovery.")
	return err
}

func someShards(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return commandline.Usage("name the shards: COLLECTION/SHARD…")
	}
	return nil
}
