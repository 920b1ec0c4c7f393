package command

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// checkPause is the time between two looks at a cluster that does not pass yet.
const checkPause = 2 * time.Second

func checkCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		s := f.settings
		f.cluster()
		f.optionalKubernetes()
		f.planning()
		f.store()
		f.backupObject()
		f.takeOver()
		f.duration(&f.settings.backup.rpo, "rpo", defaultRPO, "with --upgrade: how old the newest verified backup may be")
		f.StringVar(&s.lease, "lease", "", "Lease of the stop permit (default: the StatefulSet's name with -stop)")
		f.StringVar(&s.upgrade, "upgrade", "", "tag of an image: check whether an upgrade to it can begin now, and nothing else")
		f.IntVar(&s.replicas, "replicas", -1, "minimum number of peers")
		f.StringVar(&s.service, "service", "", "host name of the Service for clients, to check it too")
		f.BoolVar(&s.clustered, "cluster", true, "the servers run as a cluster")
		f.duration(&s.timeout, "timeout", time.Minute, "how long to wait for the cluster to pass")
	}
	return b.command("check", "Check that the peers form one working cluster and require the API key", commandline.Arguments(0, 0), define, runCheck)
}

// finding is one line of a check.
type finding struct {
	ok   bool
	text string
}

func (f finding) String() string {
	if f.ok {
		return "ok: " + f.text
	}
	return "FAIL: " + f.text
}

func runCheck(ctx context.Context, s *settings, _ []string) error {
	if s.upgrade != "" {
		return checkUpgrade(ctx, s)
	}
	if s.replicas < 0 {
		return commandline.Usage("set the minimum number of peers with %s or --replicas N", variable("replicas"))
	}
	peers, err := s.peers("")
	if err != nil {
		return err
	}
	var all []finding
	say := func(findings ...finding) error {
		for _, f := range findings {
			if _, err := fmt.Fprintln(s.process.Out, f); err != nil {
				return err
			}
		}
		all = append(all, findings...)
		return nil
	}
	if s.clustered {
		if err := say(s.judgeCluster(ctx, peers)...); err != nil {
			return err
		}
	}
	host := s.service
	if host == "" {
		host = s.names().Pod(0) + "." + s.domain
	}
	if err := say(probe(ctx, peers, host)...); err != nil {
		return err
	}
	for _, f := range all {
		if !f.ok {
			return commandline.ErrReported
		}
	}
	return nil
}

// checkUpgrade looks until an upgrade can begin or the time is over.
func checkUpgrade(ctx context.Context, s *settings) error {
	if s.namespace == "" {
		return commandline.Usage("with --upgrade, set %s or --namespace", variable("namespace"))
	}
	deadline := time.Now().Add(s.timeout)
	for {
		seen, err := s.look(ctx)
		if err != nil {
			return err
		}
		permit, err := seen.client.Permit().Holder(ctx)
		if err != nil {
			return err
		}
		upgrade := statusscreen.MakeUpgrade(s.upgrade, permit, seen.facts, seen.picture, tend.Next(seen.facts, seen.picture, seen.settings))
		if !upgrade.Ready() && !upgrade.Refused() && time.Now().Add(checkPause).Before(deadline) {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(checkPause):
			}
			continue
		}
		upgrade.Findings = append(upgrade.Findings, s.lastVerified(ctx))
		if err := s.printf("%s", upgrade.Text()); err != nil || upgrade.Ready() {
			return err
		}
		return commandline.ErrReported
	}
}

// judgeCluster looks until the cluster passes or the time is over: a leader election or a transfer may be in
// progress.
func (s *settings) judgeCluster(ctx context.Context, peers *connect.Cluster) []finding {
	deadline := time.Now().Add(s.timeout)
	for {
		findings := judge(s.replicas, s.names().Pod, s.observe(ctx, peers))
		well := true
		for _, f := range findings {
			well = well && f.ok
		}
		if well || time.Now().Add(checkPause).After(deadline) {
			return findings
		}
		select {
		case <-ctx.Done():
			return findings
		case <-time.After(checkPause):
		}
	}
}

// observe asks the required peers, and then further peers that they list.
func (s *settings) observe(ctx context.Context, peers *connect.Cluster) topology.Picture {
	names := s.names()
	targets := peers.Targets(s.replicas, names.Pod)
	picture, _ := topology.Observe(ctx, targets, connect.ObserveTimeout)
	asked := len(targets)
	for _, m := range picture.Members {
		if ordinal := names.Ordinal(m.Pod); ordinal >= s.replicas && m.Pod == names.Pod(ordinal) {
			targets = append(targets, topology.Target{Pod: m.Pod, Ordinal: ordinal, Reader: peers.Client(m.Pod)})
		}
	}
	if len(targets) > asked {
		picture, _ = topology.Observe(ctx, targets, connect.ObserveTimeout)
	}
	return picture
}

// judge returns the findings for each peer and for the cluster.
func judge(replicas int, pod func(int) string, p topology.Picture) []finding {
	var findings []finding
	fail := func(format string, args ...any) {
		findings = append(findings, finding{false, fmt.Sprintf(format, args...)})
	}
	silent := map[string]bool{}
	for _, s := range p.Silent {
		silent[s.Pod] = true
		if s.Cause == topology.RefusedKey {
			fail("%s refuses the API key: %s", s.Pod, s.Err)
			continue
		}
		fail("%s does not answer: %s", s.Pod, s.Err)
	}
	for ordinal := range replicas {
		if len(p.ByPod(pod(ordinal))) == 0 && !silent[pod(ordinal)] {
			fail("%s is not a member of the cluster", pod(ordinal))
		}
	}
	var first *topology.Member
	for i, m := range p.Members {
		switch {
		case !p.Joined(m.ID):
			fail("%s answers, but the other peers do not list it", m)
		case !m.Answers:
			if !silent[m.Pod] {
				fail("%s is a member, but does not answer", m)
			}
		case m.Restarting:
			fail("the server of %s is about to restart its consensus, which has ended with an error", m)
		case !m.Working:
			fail("the consensus of %s has stopped", m)
		case m.Raft.Leader == 0:
			fail("%s follows no leader", m)
		case first != nil && (m.Raft.Leader != first.Raft.Leader || m.Raft.Term != first.Raft.Term):
			fail("%s follows %s in term %d, but %s follows %s in term %d", m, p.Name(m.Raft.Leader), m.Raft.Term, first, p.Name(first.Raft.Leader), first.Raft.Term)
		default:
			if first == nil {
				first = &p.Members[i]
			}
			findings = append(findings, finding{true, fmt.Sprintf("%s is one of %d peers and follows %s", m, len(p.Members), p.Name(m.Raft.Leader))})
		}
	}
	if why := p.Unsupported(); why != "" {
		fail("%s", why)
	}
	whole, reasons := p.Whole()
	if whole && first != nil {
		shards := 0
		for _, c := range p.Collections {
			shards += len(c.Shards)
		}
		findings = append(findings, finding{true, fmt.Sprintf("%d shards of %d collections are whole", shards, len(p.Collections))})
	}
	for _, reason := range reasons {
		fail("%s", reason)
	}
	return findings
}
