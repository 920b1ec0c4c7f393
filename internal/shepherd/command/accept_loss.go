package command

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
)

func acceptLossCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		f.looking()
		f.BoolVar(&f.settings.yes, "yes", false, "do not ask for confirmation")
	}
	some := func(cmd *cobra.Command, args []string) error {
		if err := cobra.MinimumNArgs(1)(cmd, args); err != nil {
			return commandline.Usage("name the shards: COLLECTION/SHARD…")
		}
		return nil
	}
	return b.command("accept-loss COLLECTION/SHARD…", "Give up shards that have no good replica, so that recovery can continue", some, define, runAcceptLoss)
}

func runAcceptLoss(ctx context.Context, s *settings, args []string) error {
	var shards []plan.ShardName
	for _, arg := range args {
		shard, ok := tend.ParseShard(arg)
		if !ok {
			return commandline.Usage("%q is not of the form COLLECTION/SHARD, such as words/3", arg)
		}
		shards = append(shards, shard)
	}
	seen, err := s.look(ctx)
	if err != nil {
		return err
	}
	var losses []decide.ShardLoss
	for _, name := range shards {
		loss, err := decide.AssessLoss(seen.picture, name)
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
	if !s.replaceLostVolumes && seen.facts.Replacement == nil && s.lostNodeAfter == 0 {
		fmt.Fprintln(out, "shepherd replaces peers that lost their volume only with recovery.replaceLostVolumes, which is off; until you turn it on, nothing will change.")
	}
	if !s.yes {
		fmt.Fprint(out, "Type yes to continue: ")
	}
	if _, err := fmt.Fprint(s.process.Out, out.String()); err != nil {
		return fmt.Errorf("asking: %w", err)
	}
	if !s.yes && !confirmed(s) {
		_, _ = fmt.Fprintln(s.process.Out, "\nNot accepted; nothing was changed.")
		return commandline.ErrReported
	}
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { decide.AcceptLosses(data, losses) }); err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.process.Out, "Accepted. `shepherd status` shows the progress of the recovery.")
	return err
}

func confirmed(s *settings) bool {
	answer, _ := bufio.NewReader(s.process.In).ReadString('\n') // the end of the input counts as no
	return strings.TrimSpace(answer) == "yes"
}
