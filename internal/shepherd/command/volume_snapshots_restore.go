package command

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

type restoreSnapshotsOptions struct {
	snapshotSourceFlags
	config volumesnapshot.RestoreOptions
}

func (o *restoreSnapshotsOptions) addFlags(f *flags) {
	f.include(&o.snapshotSourceFlags)
	f.StringVar(&o.config.To.Namespace, "to-namespace", "", "namespace of the claims (default: that of the snapshots)")
	f.StringVar(&o.config.Release, "to-release", "", "name of the Helm release that will use the claims (default: the same as before)")
	f.StringVar(&o.config.To.StatefulSet, "to-statefulset", "", "name of its StatefulSet, if it has nameOverride or fullnameOverride")
	f.StringVar(&o.config.Class, "storage-class", "", "StorageClass of the claims, of the same driver (default: the same as before)")
	f.BoolVar(&o.config.InPlace, "in-place", false, "replace the data claims that exist; their volumes are kept until volume-snapshots reclaim")
	f.BoolVar(&o.config.DryRun, "dry-run", false, "check everything and create nothing")
}

func (o *restoreSnapshotsOptions) run(ctx context.Context, s *session, args []string) error {
	if len(args) == 1 {
		if o.config.Set = args[0]; o.config.Set == "" {
			return commandline.Usage("the name of the set is empty")
		}
	}
	if o.config.To.StatefulSet != "" && o.config.Release == "" {
		return commandline.Usage("--to-statefulset needs --to-release: the claims have the name of the release as a label")
	}
	o.config.To = kube.Names{Namespace: cmp.Or(o.config.To.Namespace, o.namespace), StatefulSet: cmp.Or(o.config.To.StatefulSet, fullname(o.config.Release), o.statefulSet)}
	client, err := s.snapshotClient(o.names())
	if err != nil {
		return err
	}
	set, err := client.Restore(ctx, o.config)
	if err != nil {
		return err
	}
	created := "Created"
	if o.config.DryRun {
		created = "Would create"
	}
	return s.printf("%s %d claims for StatefulSet %s in namespace %s from set %s, which is %s old.\n"+
		"Then install the release with shepherd.enabled=true, replicas=%[2]d and Qdrant %[7]s.\n"+
		"When it is ready, run shepherd erase --replay with your record of erasures.\n%s",
		created, len(set.Peers), o.config.To.StatefulSet, o.config.To.Namespace, set.ID, age(set.Created), strings.Map(visible, set.Server), orphanWarning(set))
}

// fullname returns the name that the chart gives the StatefulSet of a release; "" for no release.
func fullname(release string) string {
	if release == "" || strings.Contains(release, "qdrant") {
		return release
	}
	return release + "-qdrant"
}

type reclaimVolumesOptions struct{ snapshotSourceFlags }

func (o *reclaimVolumesOptions) run(ctx context.Context, s *session, _ []string) error {
	client, err := s.snapshotClient(o.names())
	if err != nil {
		return err
	}
	volumes, err := client.Reclaim(ctx)
	if err == nil && len(volumes) == 0 {
		return s.printf("No volume is kept from a restore in place.\n")
	}
	for _, volume := range volumes {
		err = errors.Join(err, s.printf("PersistentVolume %s has the reclaim policy %s again.\n", volume.Name, volume.Spec.PersistentVolumeReclaimPolicy))
	}
	return err
}
