package preflight

import (
	"fmt"
	"slices"
	"strings"
)

// denied returns a finding that asks for the rights of the rules, or nil if the user has them all.
func (c Cluster) denied(rules []rule) *Finding {
	lacking := c.lacks(rules...)
	if len(lacking) == 0 {
		return nil
	}
	found := finding(Unmet, "you may not %s", describeRights(lacking, c.Namespace)).remedy("ask for the permissions")
	found.Rights = lacking
	return found
}

// describeRights has a phrase for each verb and place. It leaves out the namespace of the release.
func describeRights(rights []Right, namespace string) string {
	type phrase struct{ verb, namespace string }
	var order []phrase
	resources := map[phrase][]string{}
	for _, right := range rights {
		p := phrase{right.Verb, right.Namespace}
		if !slices.Contains(order, p) {
			order = append(order, p)
		}
		resources[p] = append(resources[p], right.Resource)
	}
	var texts []string
	for _, p := range order {
		place := " in the namespace " + p.namespace
		switch p.namespace {
		case clusterWide:
			place = " cluster-wide"
		case namespace:
			place = ""
		}
		texts = append(texts, fmt.Sprintf("%s %s%s", p.verb, strings.Join(resources[p], ", "), place))
	}
	return strings.Join(texts, "; ")
}

// checkClassRights leaves the choice of another class to checkClasses, if the user can see the classes.
func checkClassRights(s Settings, c Cluster) *Finding {
	found := c.denied(classRules(s, c))
	if found == nil {
		return nil
	}
	found.set("storageClass.create", false)
	if c.Classes.Err == nil {
		return found
	}
	for key, v := range s.volumes() {
		if v.StorageClass != nil && *v.StorageClass == s.StorageClass.Name {
			found.set("persistence."+key+".storageClass", nil).
				turnsOff("encrypted volumes, unless the default class encrypts; without a default class, the claims stay Pending")
		}
	}
	return found
}

// checkSnapshotRights leaves a cluster without the API to checkSnapshots, because no right would help there.
func checkSnapshotRights(s Settings, c Cluster) *Finding {
	if !c.serves(snapshotGroup) {
		return nil
	}
	if len(c.lacks(snapshotRules(s, c)...)) > 0 {
		return withoutSnapshots(c.denied(slices.Concat(snapshotRules(s, c), snapshotClassRules(s))))
	}
	found := c.denied(snapshotClassRules(s))
	if found == nil {
		return nil
	}
	found.set("volumeSnapshots.createClass", false)
	if c.SnapshotClasses.Err != nil {
		found.turnsOff("volume snapshots, unless their driver has a default VolumeSnapshotClass")
	}
	return found
}

func checkMonitorRights(s Settings, c Cluster) *Finding {
	found := c.denied(monitorRules(s, c))
	if found == nil {
		return nil
	}
	for _, object := range monitoredObjects(s) {
		resource := strings.ToLower(object.key) + "s"
		if slices.ContainsFunc(found.Rights, func(right Right) bool { return right.Resource == resource }) {
			found.set("metrics."+object.key+".enabled", false)
		}
	}
	return found.turnsOff("monitoring and alerts")
}

func checkGuard(s Settings, c Cluster) *Finding {
	if !s.Guard.Enabled {
		return nil
	}
	found := c.denied(guardRules(s))
	if found == nil {
		return finding(Met, "you may create those of the guard")
	}
	found.set("guard.enabled", false).turnsOff("the guard, which refuses unsafe scale-downs")
	// The chart refuses both without the guard.
	if s.Recovery.DeleteClaims {
		found.set("recovery.deleteClaims", false).set("recovery.replaceLostNodes", false).
			turnsOff("the guard, which refuses unsafe scale-downs, and the replacement of peers")
	}
	return found
}

func checkNodeRights(s Settings, c Cluster) *Finding {
	found := c.denied(nodeRules(s, c))
	if found == nil {
		return nil
	}
	var lost []string
	if s.Rebalance.ReadNodeZones {
		found.set("rebalance.readNodeZones", false)
		lost = append(lost, "the spread of replicas over zones before Kubernetes 1.35")
	}
	if s.Recovery.ReplaceLostNodes {
		found.set("recovery.replaceLostNodes", false)
		lost = append(lost, "the replacement of peers on lost nodes")
	}
	return found.turnsOff(strings.Join(lost, ", and "))
}

func checkPermissions(s Settings, c Cluster) *Finding {
	if found := c.denied(releaseRules(s, c)); found != nil {
		return found.remedy("ask for the permissions, or let an administrator install")
	}
	if len(s.ExtraObjects) > 0 {
		return finding(Unknown, "you may create the objects of the chart, but those of extraObjects are not checked")
	}
	return finding(Met, "you may create the objects of the release")
}
