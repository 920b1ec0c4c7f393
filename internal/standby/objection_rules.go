package standby

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// This file decides what a planned promotion would lose or bring back, although the standby has copied everything.

// The flags of `shepherd standby promote` that override one kind of objection each.
const (
	replicasFlag     = "--allow-differing-replicas"
	declarationsFlag = "--allow-differing-declarations"
	collectionsFlag  = "--keep-deleted-collections"
)

// objection is a warning in the status, and stops a planned promotion that lacks its flag.
type objection struct {
	fact, remedy string
	// flag is empty if the objection only warns.
	flag string
}

func (o objection) String() string { return o.fact + ": " + o.remedy }

// checkObjections returns a halt with all objections that the operator has not overridden.
func (p Promotion) checkObjections(objections []objection) error {
	overridden := map[string]bool{
		"":               true,
		replicasFlag:     p.AllowDifferingReplicas,
		declarationsFlag: p.AllowDifferingDeclarations,
		collectionsFlag:  p.KeepDeletedCollections,
	}
	var refusals []error
	for _, o := range objections {
		if !overridden[o.flag] {
			refusals = append(refusals, fmt.Errorf("%s, or promote with %s", o, o.flag))
		}
	}
	if len(refusals) == 0 {
		return nil
	}
	return haltError{errors.Join(refusals...)}
}

// collectionObjections names the collections that only the standby has. The primary has deleted them, either while
// they were copied or before this cluster rejoined it.
func collectionObjections(standby, primary observation) []objection {
	var objections []objection
	for _, name := range standby.lasting() {
		if primary.has(name) || deletesCopy(name, standby, primary) {
			continue
		}
		objections = append(objections, objection{
			fact:   "collection " + name + " is deleted on the primary, and only this cluster has it",
			remedy: "delete it with shepherd standby rejoin " + name,
			flag:   collectionsFlag,
		})
	}
	return objections
}

// declarationObjections compares the sections that the standby knows. A primary of another release may publish more of
// them, or fewer.
func declarationObjections(onStandby, onPrimary Declarations) []objection {
	var unpublished, different []string
	for _, section := range slices.Sorted(maps.Keys(onStandby)) {
		published, known := onPrimary[section]
		if !known {
			unpublished = append(unpublished, section)
			continue
		}
		for _, key := range slices.Concat(differing(onStandby[section], published), differing(published, onStandby[section])) {
			different = append(different, section+"."+key)
		}
	}
	slices.Sort(different)
	var objections []objection
	if len(different) > 0 {
		objections = append(objections, objection{
			fact:   "the regions' declarations differ in " + someOf(slices.Compact(different)),
			remedy: "give both releases the same values",
			flag:   declarationsFlag,
		})
	}
	if len(unpublished) > 0 {
		objections = append(objections, objection{
			fact:   "the primary's shepherd does not publish its declarations of " + someOf(unpublished),
			remedy: "upgrade it, or compare the values of both releases yourself, above all retention",
		})
	}
	return objections
}

// someOf lists the first of some names.
func someOf(names []string) string {
	const most = 10
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

func replicasDiffer(s shardName) objection {
	return objection{
		fact:   "the primary's replicas of " + s.String() + " differ, and the standby has the points of only one",
		remedy: "run shepherd compare and shepherd repair on the primary",
		flag:   replicasFlag,
	}
}

// withComparisonObjections adds to a list that the copies of some shards may lack a repair, and that the replicas of
// others differ.
func withComparisonObjections(others []objection, uncompared, disputed []shardName) []objection {
	list := slices.Clone(others)
	for _, s := range slices.SortedFunc(slices.Values(disputed), shardName.compare) {
		if !slices.Contains(list, replicasDiffer(s)) {
			list = append(list, replicasDiffer(s))
		}
	}
	if len(uncompared) == 0 {
		return list
	}
	var names []string
	for _, s := range slices.SortedFunc(slices.Values(uncompared), shardName.compare) {
		names = append(names, s.argument())
	}
	return append(list, objection{
		fact:   "the standby may lack a repair of " + someOf(names) + ", whose comparison with a new source on the primary has not ended",
		remedy: "let it end before a planned switch, which waits for it",
	})
}

func replicasUnread(s shardName) objection {
	return objection{
		fact:   "the primary's replicas of " + s.String() + " cannot be compared, because of require_tenant_filter",
		remedy: "turn that setting of strict mode off for the switch",
		flag:   replicasFlag,
	}
}

// replicaCounts has the numbers of points of the Active replicas of each shard.
type replicaCounts map[shardName][]int

// unevenCounts returns the counts of the shards whose replicas have different ones. It leaves out a replica that is
// optimizing or has queued writes.
func unevenCounts(primary observation) replicaCounts {
	uneven := replicaCounts{}
	for _, s := range primary.lastingShards() {
		var counts []int
		for _, peer := range primary.active(s) {
			status := primary.shard(peer, s).Local
			if !primary.optimizing(peer, s) && status.Queue.Length == 0 {
				counts = append(counts, status.Points)
			}
		}
		if len(counts) > 1 && slices.Min(counts) != slices.Max(counts) {
			uneven[s] = counts
		}
	}
	return uneven
}

// replicaObjections names the shards that are known to differ without a comparison: those that the primary's tend
// reports, and those with the same uneven counts in two observations, which no running write explains.
func replicaObjections(primary observation, report Report, first, second replicaCounts) []objection {
	var objections []objection
	for _, s := range primary.lastingShards() {
		staysUneven := first[s] != nil && slices.Equal(first[s], second[s])
		if staysUneven || slices.Contains(report.Differing, s.argument()) {
			objections = append(objections, replicasDiffer(s))
		}
	}
	return objections
}

// contentsBudget bounds the bytes of the shards whose payloads and vectors a planned promotion compares without a
// suspicion. Clients cannot write meanwhile, and all of it crosses the link between the regions.
const contentsBudget = 32 << 20

// comparedWhole returns the shards of which a planned promotion compares more than the ids.
func comparedWhole(primary observation, report Report) map[shardName]bool {
	whole := map[shardName]bool{}
	left := int64(contentsBudget)
	for _, s := range primary.lastingShards() {
		active := primary.active(s)
		if len(active) == 0 {
			continue
		}
		status := primary.shard(active[0], s).Local
		if bytes := status.VectorsBytes + status.PayloadsBytes; bytes <= left {
			left -= bytes
			whole[s] = true
		}
		if slices.Contains(report.Differing, s.argument()) {
			whole[s] = true
		}
	}
	return whole
}

// comparedByIDs returns the other shards, if they have several replicas.
func comparedByIDs(primary observation, report Report) (names []string) {
	whole := comparedWhole(primary, report)
	for _, s := range primary.lastingShards() {
		if !whole[s] && len(primary.active(s)) > 1 {
			names = append(names, s.argument())
		}
	}
	return names
}

// awayObjections names the Active replicas of a shard that cannot be compared.
func awayObjections(primary observation, s shardName) []objection {
	var objections []objection
	for _, peer := range primary.activeButAway(s) {
		objections = append(objections, objection{
			fact:   fmt.Sprintf("the primary's peer %s does not answer, so its replica of %s may differ", peer, s),
			remedy: "bring the peer back",
			flag:   replicasFlag,
		})
	}
	return objections
}
