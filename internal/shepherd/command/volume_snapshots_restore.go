package command

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
)

func restoreSnapshotsCommand(b builder) *cobra.Command {
	var o volumesnapshot.RestoreOptions
	define := func(f *flags) {
		f.snapshotSource()
		f.StringVar(&o.To.Namespace, "to-namespace", "", "namespace of the claims (default: that of the snapshots)")
		f.StringVar(&o.Release, "to-release", "", "name of the Helm release that will use the claims (default: the same as before)")
		f.StringVar(&o.To.StatefulSet, "to-statefulset", "", "name of its StatefulSet, if it has nameOverride or fullnameOverride")
		f.StringVar(&o.Class, "storage-class", "", "StorageClass of the claims, of the same driver (default: the same as before)")
		f.BoolVar(&o.InPlace, "in-place", false, "replace the data claims that exist; their volumes are kept until volume-snapshots reclaim")
		f.BoolVar(&o.DryRun, "dry-run", false, "check everything and create nothing")
	}
	run := func(ctx context.Context, s *settings, args []string) error {
		if len(args) == 1 {
			if o.Set = args[0]; o.Set == "" {
				return commandline.Usage("the name of the set is empty")
			}
		}
		if o.To.StatefulSet != "" && o.Release == "" {
			return commandline.Usage("--to-statefulset needs --to-release: the claims have the name of the release as a label")
		}
		o.To = kube.Names{Namespace: cmp.Or(o.To.Namespace, s.namespace), StatefulSet: cmp.Or(o.To.StatefulSet, fullname(o.Release), s.statefulSet)}
		client, err := s.snapshotClient()
		if err != nil {
			return err
		}
		set, err := client.Restore(ctx, o)
		if err != nil {
			return err
		}
		created := "Created"
		if o.DryRun {
			created = "Would create"
		}
		return s.printf("%s %d claims for StatefulSet %s in namespace %s from set %s, which is %s old.\n"+
			"Then install the release with shepherd.enabled=true, replicas=%[2]d and Qdrant %[7]s.\n",
			created, len(set.Peers), o.To.StatefulSet, o.To.Namespace, set.ID, age(set.Created), strings.Map(visible, set.Server))
	}
	return b.command("restore [SET]", "Create the claims of a new release from a set, by default the newest (with your own kubeconfig)", commandline.Arguments(0, 1), define, run)
}

// fullname returns the name that the chart gives the StatefulSet of a release; "" for no release.
func fullname(release string) string {
	if release == "" || strings.Contains(release, "qdrant") {
		return release
	}
	return release + "-qdrant"
}

func reclaimVolumesCommand(b builder) *cobra.Command {
	run := func(ctx context.Context, s *settings, _ []string) error {
		client, err := s.snapshotClient()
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
	return b.command("reclaim", "Free the volumes that a restore in place has kept, once all pods are ready (with your own kubeconfig)", commandline.Arguments(0, 0), (*flags).snapshotSource, run)
}
