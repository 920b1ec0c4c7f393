package preflight

import (
	"slices"
)

func withoutSnapshots(found *Finding) *Finding {
	return found.set("volumeSnapshots.enabled", false).turnsOff("volume snapshots")
}

func checkSnapshots(s Settings, c Cluster) *Finding {
	if !s.VolumeSnapshots.Enabled {
		return nil
	}
	if !c.serves("snapshot.storage.k8s.io") {
		return withoutSnapshots(finding(Unmet, "the cluster has no API for them").
			remedy("install the CSI snapshot controller, which is the add-on snapshot-controller on EKS"))
	}
	if c.SnapshotClasses.Err != nil {
		return finding(Unknown, "%v", c.SnapshotClasses.Err)
	}
	class, exists := classOf(s.Persistence.Data, s, c)
	if !exists {
		return finding(Unknown, "they depend on the storage class")
	}
	driver, _ := driverOf(class.Provisioner)
	if !s.createsSnapshotClass() {
		return checkSnapshotClasses(s, c, driver)
	}
	if driver != s.StorageClass.Provisioner {
		return finding(Unmet, "the VolumeSnapshotClass of the chart is not for %s", driver).remedy("name that driver in storageClass.provisioner")
	}
	return finding(Met, "the chart creates a VolumeSnapshotClass")
}

func checkSnapshotClasses(s Settings, c Cluster, driver string) *Finding {
	named := s.VolumeSnapshots.ClassName
	ofDriver := slices.DeleteFunc(slices.Clone(c.SnapshotClasses.Items), func(class SnapshotClass) bool { return class.Driver != driver })
	for _, candidate := range ofDriver {
		byDefault := named == "" && candidate.Annotations["snapshot.storage.kubernetes.io/is-default-class"] == "true"
		if byDefault || candidate.Name == named {
			return finding(Met, "the VolumeSnapshotClass %s", candidate.Name)
		}
	}
	if len(ofDriver) > 0 {
		return finding(Unmet, "no VolumeSnapshotClass for %s is the default or has the name in the values", driver).
			set("volumeSnapshots.className", ofDriver[0].Name)
	}
	found := finding(Unmet, "there is no VolumeSnapshotClass for %s", driver).remedy("create one, if the driver has snapshots")
	// Only the drivers of the clouds are known to have snapshots.
	_, ofCloud := driverOf(driver)
	s.VolumeSnapshots.CreateClass = true
	mayCreate := named == "" && len(c.lacks(snapshotClassRules(s)...)) == 0
	if ofCloud && mayCreate && driver == s.StorageClass.Provisioner {
		return found.set("volumeSnapshots.createClass", true)
	}
	return withoutSnapshots(found)
}
