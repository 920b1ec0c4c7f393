package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/check"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tend"
)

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
	passed, err := check.Run(ctx, peers, check.Options{Names: s.names(), Replicas: s.replicas, Clustered: s.clustered, Service: s.service, Timeout: s.timeout}, s.process.Out)
	if err != nil || passed {
		return err
	}
	return commandline.ErrReported
}

// checkUpgrade waits until an upgrade can begin or the time is over.
func checkUpgrade(ctx context.Context, s *settings) error {
	if s.namespace == "" {
		return commandline.Usage("with --upgrade, set %s or --namespace", variable("namespace"))
	}
	var upgrade statusscreen.Upgrade
	err := check.Until(ctx, s.timeout, func() (bool, error) {
		seen, err := s.look(ctx)
		if err != nil {
			return false, err
		}
		permit, err := seen.client.Permit().Holder(ctx)
		if err != nil {
			return false, err
		}
		upgrade = statusscreen.MakeUpgrade(s.upgrade, permit, seen.facts, seen.picture, tend.Next(seen.facts, seen.picture, seen.settings))
		return upgrade.Ready() || upgrade.Refused(), nil
	})
	if err != nil {
		return err
	}
	upgrade.Findings = append(upgrade.Findings, s.lastVerified(ctx))
	if err := s.printf("%s", upgrade.Text()); err != nil || upgrade.Ready() {
		return err
	}
	return commandline.ErrReported
}
