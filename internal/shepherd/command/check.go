package command

import (
	"context"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/check"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
)

type checkOptions struct {
	observeFlags
	backupFlags
	expect  check.Options
	upgrade string
	rpo     time.Duration

	features bool
	urls     []string
}

func (o *checkOptions) addFlags(f *flags) {
	o.namespaceOptional = true
	o.podsOptional = true
	f.include(&o.observeFlags, &o.backupFlags)
	o.addTakeOver(f)
	f.duration(&o.rpo, "rpo", defaultRPO, "with --upgrade: maximum age of the newest verified backup")
	o.addLease(f)
	f.StringVar(&o.upgrade, "upgrade", "", "only check whether you can upgrade to this image tag now")
	f.BoolVar(&o.features, "features", false, "only check which features of shepherd work with this version of Qdrant")
	f.StringSliceVar(&o.urls, "url", nil, "with --features: REST address of a server, instead of --statefulset and --domain")
	f.IntVar(&o.expect.Replicas, "replicas", -1, "minimum number of peers")
	f.StringVar(&o.expect.Service, "service", "", "host name of the Service for clients, to check it too")
	f.BoolVar(&o.expect.Clustered, "cluster", true, "the servers run as a cluster")
	f.duration(&o.expect.Timeout, "timeout", time.Minute, "how long to wait for the cluster to pass")
}

func (o *checkOptions) run(ctx context.Context, s *session, _ []string) error {
	switch {
	case o.features && o.upgrade != "":
		return commandline.Usage("set --features or --upgrade, not both")
	case o.features:
		return o.checkFeatures(ctx, s)
	case o.statefulSet == "":
		return commandline.Usage("set %s or --statefulset", variable("statefulset"))
	case o.access.Domain == "":
		return commandline.Usage("set %s or --domain", variable("domain"))
	case o.upgrade != "":
		return o.checkUpgrade(ctx, s)
	}
	if o.expect.Replicas < 0 {
		return commandline.Usage("set the minimum number of peers with %s or --replicas N", variable("replicas"))
	}
	peers, err := o.connect(s)
	if err != nil {
		return err
	}
	o.expect.Names = o.names()
	passed, err := check.Run(ctx, peers, o.expect, s.Out)
	if err != nil || passed {
		return err
	}
	return commandline.ErrReported
}

// checkUpgrade waits until an upgrade can begin or the time is over.
func (o *checkOptions) checkUpgrade(ctx context.Context, s *session) error {
	if o.namespace == "" {
		return commandline.Usage("with --upgrade, set %s or --namespace", variable("namespace"))
	}
	var upgrade statusscreen.Upgrade
	err := check.Until(ctx, o.expect.Timeout, func() (bool, error) {
		seen, err := o.observe(ctx, s)
		if err != nil {
			return false, err
		}
		permit, err := seen.client.Permit().Holder(ctx)
		if err != nil {
			return false, err
		}
		upgrade = statusscreen.MakeUpgrade(o.upgrade, permit, seen.snapshot, seen.state, seen.decision())
		return upgrade.Ready() || upgrade.Refused(), nil
	})
	if err != nil {
		return err
	}
	upgrade.Findings = append(upgrade.Findings, o.lastVerified(ctx, s))
	if err := s.printf("%s", upgrade.Text()); err != nil || upgrade.Ready() {
		return err
	}
	return commandline.ErrReported
}

// lastVerified returns the line about backups for the check before an upgrade, which cannot be undone without one.
func (o *checkOptions) lastVerified(ctx context.Context, s *session) statusscreen.Finding {
	f := statusscreen.Finding{Result: statusscreen.Cost, Check: "backup", Text: "this release takes no backups (backup.enabled)"}
	if o.store.Bucket == "" {
		return f
	}
	list, err := o.listOwnBackups(ctx, s, o.releaseFlags)
	switch b, found := list.Newest(catalog.Backup.WholeAndVerified); {
	case err != nil:
		f.Text = err.Error()
	case !found:
		f.Text = fmt.Sprintf("none of the %d backups is verified", len(list))
	case time.Since(b.RecoveryPoint()) > o.rpo:
		f.Text = fmt.Sprintf("the last verified backup is %s, %s old, which exceeds backup.rpo: take and verify a new one", b.ID, age(b.RecoveryPoint()))
	default:
		f.Result, f.Text = statusscreen.Fine, fmt.Sprintf("the last verified backup is %s, %s old", b.ID, age(b.RecoveryPoint()))
	}
	return f
}
