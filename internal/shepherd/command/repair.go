package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/compare"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// repairFlags are those of the command repair alone.
type repairFlags struct {
	from, save string
	saveOnly   bool
}

func repairCommand(b builder) *cobra.Command {
	r := &repairFlags{}
	define := func(f *flags) {
		f.comparing()
		f.must(&r.from, "from", "pod, peer id or URL of the right replica")
		f.must(&r.save, "save", "new file for all versions of the differing points; - is standard output")
		f.BoolVar(&r.saveOnly, "save-only", false, "write the file, and change nothing")
	}
	return b.command("repair COLLECTION/SHARD", "Save the points on which replicas differ, and overwrite the others with the right replica", commandline.Arguments(1, 1), define, r.run)
}

func (r *repairFlags) run(ctx context.Context, s *settings, args []string) error {
	name, valid := protocol.ParseShard(args[0])
	if !valid {
		return commandline.Usage("%q is not of the form COLLECTION/SHARD; shepherd compare lists the shards", args[0])
	}
	cluster, _, err := s.namedShards(ctx, name.String())
	if err != nil {
		return err
	}
	shard, err := compare.Open(ctx, cluster, name.Collection, name.Shard)
	if err != nil {
		return err
	}
	right := slices.IndexFunc(shard.Replicas, func(one compare.Replica) bool { return r.from == s.replicaName(one) || r.from == one.Peer.String() })
	if right < 0 {
		return fmt.Errorf("repairing shard %s: %s has no replica of it; shepherd compare %s --output json lists them", name, r.from, name)
	}
	var report compare.Report
	var wrong map[int]bool
	err = r.write(s.process.Out, func(to io.Writer) (err error) {
		report, wrong, err = shard.Save(ctx, cluster, to, right)
		return err
	})
	if err != nil {
		return fmt.Errorf("saving the differing points: %w; nothing was changed", err)
	}
	// Standard output may be the file.
	say := func(text string) { _, _ = io.WriteString(s.process.Err, text) }
	if say(s.comparedText(comparedShard{Report: report})); r.saveOnly || len(wrong) == 0 {
		return nil
	}
	for i := range wrong {
		say(fmt.Sprintf("overwriting the replica on %s\n", s.replicaName(shard.Replicas[i])))
		if err := shard.Overwrite(ctx, cluster, right, i); err != nil {
			return err
		}
	}
	if report, err = shard.Compare(ctx, cluster, nil); err != nil {
		return err
	}
	if say(s.comparedText(comparedShard{Report: report})); report.Differing > 0 {
		return commandline.ErrReported
	}
	return nil
}

// write never replaces a file: that of an earlier repair may have the last copy of its points.
func (r *repairFlags) write(stdout io.Writer, produce func(io.Writer) error) error {
	if r.save == "-" {
		return produce(stdout)
	}
	file, err := os.OpenFile(r.save, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("%w (name a new file, or - for standard output)", err)
	}
	return errors.Join(produce(file), file.Sync(), file.Close())
}
