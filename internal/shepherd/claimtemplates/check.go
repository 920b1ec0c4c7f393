// Package claimtemplates changes the sizes and classes of a StatefulSet's claim templates, which Kubernetes does not allow.
// A hook of the chart runs it before an upgrade. It checks that the claims can follow, and replaces the StatefulSet by
// one that differs only in these templates; the pods keep running. The upgrade then finds what it renders, so no tool
// sees a difference. tend grows the claims afterwards.
package claimtemplates

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// Change is a claim template as it is and as it should be.
type Change struct{ From, To kube.Template }

func (c Change) String() string {
	describe := func(t kube.Template) string {
		if c.From.Class == c.To.Class {
			return kube.Quantity(t.Size)
		}
		return fmt.Sprintf("%s of class %q", kube.Quantity(t.Size), t.Class)
	}
	return fmt.Sprintf("%s from %s to %s", c.To.Name, describe(c.From), describe(c.To))
}

// key returns the section of the chart's values that the template comes from.
func (c Change) key() string {
	if c.To.Name == kube.DataTemplate {
		return "persistence.data"
	}
	return "persistence." + strings.TrimPrefix(c.To.Name, "qdrant-")
}

// newClaimsOnly is the end of each refusal.
const newClaimsOnly = "or set persistence.growth.newClaimsOnly=true and replace the peers (docs/operations/replace-node.md)"

// changes compares the templates of a StatefulSet with the wanted ones. No class stands for any class, unless anyClass is
// false: a mutating webhook or a post-renderer may have added the one that the StatefulSet has.
func changes(set kube.StatefulSet, wanted []kube.Template, anyClass bool) []Change {
	var list []Change
	for _, to := range wanted {
		from := set.Template(to.Name)
		if to.Class == "" && anyClass {
			to.Class = from.Class
		}
		if from.Name != "" && from != to {
			list = append(list, Change{from, to})
		}
	}
	return list
}

// notGrowth returns why no existing claim can follow a change, or nil.
func notGrowth(c Change) error {
	switch {
	case c.To.Class != c.From.Class:
		return fmt.Errorf("%s.storageClass: a claim cannot change its class from %q to %q; keep the class, %s", c.key(), c.From.Class, c.To.Class, newClaimsOnly)
	case c.To.Size < c.From.Size:
		return fmt.Errorf("%s.size: a volume cannot shrink from %s to %s; set it to %[2]s or more, %[4]s", c.key(), kube.Quantity(c.From.Size), kube.Quantity(c.To.Size), newClaimsOnly)
	}
	return nil
}

// growth is a claim that has to grow.
type growth struct {
	kube.Volume
	change Change
}

// growths returns the claims that tend will grow after the changes.
func growths(set kube.StatefulSet, volumes []kube.Volume, list []Change) []growth {
	var all []growth
	for _, v := range volumes {
		for _, c := range list {
			if c.To.Name == v.Template && v.Ordinal < set.Replicas && v.Below(c.To) {
				all = append(all, growth{v, c})
			}
		}
	}
	return all
}

// overQuota returns an error if all claims together exceed a quota. The API server checks one claim at a time, so only the
// last ones would be refused.
func overQuota(quotas []corev1.ResourceQuota, all []growth) error {
	more := map[corev1.ResourceName]int64{}
	for _, g := range all {
		more[corev1.ResourceRequestsStorage] += g.change.To.Size - g.Requested
		more[corev1.ResourceName(g.Class+".storageclass.storage.k8s.io/")+corev1.ResourceRequestsStorage] += g.change.To.Size - g.Requested
	}
	for _, quota := range quotas {
		for name, hard := range quota.Status.Hard {
			used := quota.Status.Used[name]
			if needed := used.Value() + more[name]; more[name] > 0 && needed > hard.Value() {
				return fmt.Errorf("%s.size: the claims would need %s of %s, and ResourceQuota %s allows %s; raise the quota, or choose a lower size",
					all[0].change.key(), kube.Quantity(needed), name, quota.Name, hard.String())
			}
		}
	}
	return nil
}
