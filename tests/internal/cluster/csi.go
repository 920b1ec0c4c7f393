package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"

	snapshotclient "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/typed/volumesnapshot/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// InstallCSIVariable names a command that installs a CSI driver into the cluster of KUBECONFIG, with a StorageClass that can expand and a
// VolumeSnapshotClass. kind has no such driver.
const InstallCSIVariable = "E2E_INSTALL_CSI"

// Driver has the classes of a CSI driver with snapshots and expansion.
type Driver struct{ StorageClass, SnapshotClass string }

// CSIDriver returns a driver of the cluster. If there is none, it runs the command of InstallCSIVariable; without one, the result is zero.
func (c *Cluster) CSIDriver(ctx context.Context) (Driver, error) {
	c.csi.Lock()
	defer c.csi.Unlock()
	driver, err := c.findDriver(ctx)
	install := os.Getenv(InstallCSIVariable)
	if err != nil || driver != (Driver{}) || install == "" {
		return driver, err
	}
	command := exec.CommandContext(ctx, "sh", "-c", install)
	command.Env = append(os.Environ(), "KUBECONFIG="+c.Kubeconfig)
	if output, err := command.CombinedOutput(); err != nil {
		return Driver{}, fmt.Errorf("installing a CSI driver with %s: %w: %s", install, err, output)
	}
	return c.findDriver(ctx)
}

func (c *Cluster) findDriver(ctx context.Context) (Driver, error) {
	snapshots, err := snapshotclient.NewForConfig(c.Config)
	if err != nil {
		return Driver{}, fmt.Errorf("reaching the API server: %w", err)
	}
	snapshotClasses, err := snapshots.VolumeSnapshotClasses().List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return Driver{}, nil
	}
	if err != nil {
		return Driver{}, fmt.Errorf("listing VolumeSnapshotClasses: %w", err)
	}
	classes, err := c.StorageV1().StorageClasses().List(ctx, metav1.ListOptions{})
	if err != nil {
		return Driver{}, fmt.Errorf("listing StorageClasses: %w", err)
	}
	for _, snapshotClass := range snapshotClasses.Items {
		for _, class := range classes.Items {
			if class.Provisioner == snapshotClass.Driver && class.AllowVolumeExpansion != nil && *class.AllowVolumeExpansion {
				return Driver{StorageClass: class.Name, SnapshotClass: snapshotClass.Name}, nil
			}
		}
	}
	return Driver{}, nil
}
