package command

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

func recoverMajorityCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		f.looking()
		f.StringSliceVar(&f.settings.lostPods, "lost", nil, "pods whose volumes are lost for good although shepherd cannot see that")
		f.StringVar(&f.settings.confirmed, "confirm", "", "name of the StatefulSet, in place of the question")
	}
	return b.command("recover-majority POD", "Go on with the peer of one pod when a majority of the peers is lost for good", commandline.Arguments(1, 1), define, runRecoverMajority)
}

func runRecoverMajority(ctx context.Context, s *settings, args []string) error {
	seen, err := s.look(ctx)
	if err != nil {
		return err
	}
	if seen, err = s.unfence(ctx, seen, args[0]); err != nil {
		return err
	}
	r, err := makeRescue(seen.facts, seen.picture, args[0], s.lostPods)
	if err != nil {
		return err
	}
	if err := s.printf("%s", r.text()); err != nil {
		return err
	}
	answer := s.confirmed
	if answer == "" {
		if err := s.printf("Type the name of the StatefulSet to continue: "); err != nil {
			return err
		}
		answer, _ = bufio.NewReader(s.process.In).ReadString('\n') // the end of the input counts as no
	}
	if strings.TrimSpace(answer) != seen.names.StatefulSet {
		_ = s.printf("\nNot confirmed; nothing was changed.\n")
		return commandline.ErrReported
	}
	// The answer can take minutes, and other peers may be back by now.
	if seen, err = s.look(ctx); err != nil {
		return err
	}
	now, err := makeRescue(seen.facts, seen.picture, args[0], s.lostPods)
	if err != nil {
		return err
	}
	if !slices.Equal(now.gone, r.gone) || now.decision().Lost != r.decision().Lost {
		return fmt.Errorf("recovering with %s: the cluster is not the same as before the question; nothing was changed, run the command again", args[0])
	}
	return now.carryOut(ctx, s, seen)
}

// rescue is what going on with one peer means.
type rescue struct {
	survivor topology.Member
	pod      kube.Pod
	lost     []topology.Member
	// kept has a line for each collection with shards that the survivor has, gone the shards that nobody has any more.
	kept []string
	gone []plan.ShardName
}

// makeRescue returns what going on with the peer of a pod means, or why it must not be done.
func makeRescue(f decide.Snapshot, p topology.ClusterState, pod string, lostPods []string) (rescue, error) {
	var r rescue
	refuse := func(format string, args ...any) (rescue, error) {
		return rescue{}, fmt.Errorf("recovering with %s: "+format, append([]any{pod}, args...)...)
	}
	i := slices.IndexFunc(f.Pods, func(k kube.Pod) bool { return k.Name == pod })
	if i < 0 {
		return refuse("the StatefulSet has no such pod")
	}
	if ok, _ := p.Quorum(); ok {
		return refuse("a majority of the peers answers, so nothing is to be recovered")
	}
	for _, m := range p.Members {
		switch {
		case m.Answers && m.Pod == pod:
			r.survivor = m
		case m.Answers:
			return refuse("%s answers too and may have shards that it does not have; this command goes on with one peer alone: "+
				"see docs/operations/lost-majority.md", m)
		}
	}
	switch {
	case r.survivor.ID == 0:
		return refuse("its server does not answer")
	case !r.survivor.Reported:
		return refuse("its server does not report its shards")
	}
	r.pod = f.Pods[i]
	for _, peer := range r.survivor.Peers {
		m, _ := p.Member(peer.ID)
		if m.ID == r.survivor.ID {
			continue
		}
		if why := expected(f, m, lostPods); why != "" {
			return refuse("%s", why)
		}
		r.lost = append(r.lost, m)
	}
	if len(r.lost) == 0 {
		return refuse("it lists no other peer")
	}
	r.weigh(p)
	return r, nil
}

// expected returns why a peer that does not answer may come back with its data, or "".
func expected(f decide.Snapshot, m topology.Member, lostPods []string) string {
	if slices.Contains(lostPods, m.Pod) || f.VolumeLost(m) {
		return ""
	}
	own := func(c kube.Claim) bool { return c.Ordinal == m.Ordinal }
	if i := slices.IndexFunc(f.Unreadable, own); i >= 0 {
		return fmt.Sprintf("%s does not answer, and its claim does not show whether its volume is lost (%s): correct the annotation, or name its pod with --lost", m, f.Unreadable[i].Unreadable)
	}
	if m.Ordinal >= 0 {
		i := slices.IndexFunc(f.Claims, own)
		if i < 0 {
			return "" // its claim is deleted
		}
		if claim := f.Claims[i]; claim.Marked() && claim.Peer != protocol.Founding && claim.Peer != m.ID {
			return "" // the volume belongs to another peer
		}
	}
	return fmt.Sprintf("%s does not answer, and nothing shows that its volume is lost: bring it back, or, if its volume is lost for good, name its pod with --lost", m)
}

// weigh sorts the shards into those that the survivor has and those that are gone.
func (r *rescue) weigh(p topology.ClusterState) {
	for _, c := range p.Collections {
		kept, points := 0, 0
		for _, s := range c.Shards {
			replica, there := s.On(r.survivor.ID)
			if there && replica.State == clusterapi.Active {
				kept++
				points += max(0, replica.Points)
				continue
			}
			r.gone = append(r.gone, plan.ShardName{Collection: c.Name, Shard: s.ID})
		}
		r.kept = append(r.kept, fmt.Sprintf("%s: %d of %d shards, with %d points", c.Name, kept, len(c.Shards), points))
	}
}

func (r rescue) text() string {
	out := &strings.Builder{}
	fmt.Fprintf(out, "The cluster goes on with %s alone. It keeps:\n", r.survivor)
	for _, line := range r.kept {
		fmt.Fprintln(out, " ", line)
	}
	if len(r.gone) > 0 {
		fmt.Fprintln(out, "These shards have no good copy. Their points are LOST for good, and the shards are created again, empty:")
		for _, name := range r.gone {
			fmt.Fprintln(out, " ", name)
		}
	}
	fmt.Fprintln(out, "These peers are removed. If one of them comes back, its data is set aside:")
	for _, m := range r.lost {
		fmt.Fprintln(out, " ", m)
	}
	fmt.Fprintf(out, "First save the volume of %s, for example with a VolumeSnapshot. Its server restarts now.\n", r.pod.Name)
	return out.String()
}

func (r rescue) decision() protocol.Survivor {
	ids := make([]string, 0, len(r.lost))
	for _, m := range r.lost {
		ids = append(ids, m.ID.String())
	}
	return protocol.Survivor{Asked: time.Now().Unix(), Peer: r.survivor.ID, Lost: strings.Join(ids, ",")}
}

// carryOut stores the decision, and restarts the pod of the survivor, whose start carries it out. Losses are accepted
// only with a decision: without one, an accepted loss could later give up a shard that has come back.
func (r rescue) carryOut(ctx context.Context, s *settings, seen look) error {
	decision := r.decision()
	text := decision.String()
	if protocol.ParseSurvivor(text) != decision {
		return errors.New("storing the decision: " + text + " cannot be read again")
	}
	if err := seen.client.AnnotateClaim(ctx, r.survivor.Ordinal, map[string]*string{protocol.AnnotationSurvivor: &text}); err != nil {
		return err
	}
	err := seen.client.UpdateState(ctx, func(data map[string]string) {
		data[protocol.KeyAcceptLoss] = addLosses(data[protocol.KeyAcceptLoss], r.gone)
	})
	if err != nil {
		return err
	}
	if err := seen.client.DeletePod(ctx, r.pod.Name, r.pod.UID); err != nil {
		return err
	}
	return s.printf("Accepted. The pod %s restarts as the only voter; the others join it as new peers. `shepherd status` shows the progress.\n", r.pod.Name)
}
