package command

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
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
		shard, ok := protocol.ParseShard(arg)
		if !ok {
			return commandline.Usage("%q is not of the form COLLECTION/SHARD, such as words/3", arg)
		}
		shards = append(shards, shard)
	}
	seen, err := s.look(ctx)
	if err != nil {
		return err
	}
	var losses []shardLoss
	for _, name := range shards {
		loss, err := makeLoss(seen.picture, name)
		if err != nil {
			return err
		}
		losses = append(losses, loss)
	}
	out := &strings.Builder{}
	fmt.Fprintln(out, "These shards will be given up. Their points will be lost for good, and each shard will be created again, empty:")
	for _, loss := range losses {
		fmt.Fprintln(out, " ", loss.text)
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
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { accept(data, losses) }); err != nil {
		return err
	}
	_, err = fmt.Fprintln(s.process.Out, "Accepted. `shepherd status` shows the progress of the recovery.")
	return err
}

func confirmed(s *settings) bool {
	answer, _ := bufio.NewReader(s.process.In).ReadString('\n') // the end of the input counts as no
	return strings.TrimSpace(answer) == "yes"
}

// shardLoss is what giving up a shard loses.
type shardLoss struct {
	name plan.ShardName
	text string
	// unloaded is true if a peer could not load its copy, whose files are still on its volume.
	unloaded bool
}

// makeLoss returns what giving up the shard loses. It returns an error if there is nothing to give up, or if the
// cluster cannot tell.
func makeLoss(p topology.ClusterState, name plan.ShardName) (shardLoss, error) {
	l := shardLoss{name: name}
	if ok, why := p.Quorum(); !ok {
		return l, fmt.Errorf("looking at shard %s: %s; a majority of the peers must answer before you can give up a shard", name, why)
	}
	shard, known := p.Shard(name.Collection, name.Shard)
	if !known {
		return l, fmt.Errorf("looking at shard %s: no peer knows it", name)
	}
	if p.WholeWithout(shard) {
		return l, fmt.Errorf("looking at shard %s: a peer that answers has an Active copy, so nothing is lost", name)
	}
	var copies []string
	for _, r := range shard.Replicas {
		copies = append(copies, p.Name(r.Peer)+", which "+condition(p, r))
		l.unloaded = l.unloaded || r.State == topology.Dummy
	}
	if len(copies) == 0 {
		return l, fmt.Errorf("looking at shard %s: no peer has a replica of it, so it cannot be created again; delete or restore the whole collection", name)
	}
	l.text = name.String() + ": its copies are on " + strings.Join(copies, "; and on ")
	return l, nil
}

// condition says what is known of a copy.
func condition(p topology.ClusterState, r topology.Replica) string {
	member, _ := p.Member(r.Peer)
	switch {
	case !member.Answers:
		return "does not answer"
	case r.State == topology.Unknown:
		return "answers, but does not report its shards: this copy may be good, and is waited for"
	case r.State == topology.Dummy:
		return "could not load it: its files are still on the volume, and will be replaced"
	case r.Points < 0:
		return fmt.Sprintf("answers and has an unknown number of points in state %s", r.State)
	default:
		return fmt.Sprintf("answers and has %d points in state %s", r.Points, r.State)
	}
}

// accept adds the losses to the data of the ConfigMap.
func accept(data map[string]string, losses []shardLoss) {
	for _, loss := range losses {
		shard := []plan.ShardName{loss.name}
		data[protocol.KeyAcceptLoss] = addLosses(data[protocol.KeyAcceptLoss], shard)
		if loss.unloaded {
			data[protocol.KeyAcceptOverwrite] = addLosses(data[protocol.KeyAcceptOverwrite], shard)
		}
	}
}

// addLosses appends shards to the list and keeps the lines that it has.
func addLosses(list string, shards []plan.ShardName) string {
	listed, _ := protocol.ParseLosses(list)
	if list != "" && !strings.HasSuffix(list, "\n") {
		list += "\n"
	}
	for _, shard := range shards {
		if !listed[shard] {
			list += shard.String() + "\n"
			listed[shard] = true
		}
	}
	return list
}
