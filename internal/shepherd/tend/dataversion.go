package tend

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/topology"
)

// markVersions writes the version of the servers on the claims when an upgrade is over: every server runs it, all
// shards are whole, and no rollout is under way. From then on `shepherd start` refuses an older server. Until then the
// upgrade can be turned back. The mark never goes back by itself, because the data does not either.
func markVersions(f Snapshot, p topology.ClusterState) []Task {
	version := oldestServer(p)
	if !version.Known() || f.StatefulSet.Updating {
		return nil
	}
	var list []Task
	for _, claim := range f.Claims {
		member, known := p.Member(claim.Peer)
		if !known || member.Ordinal != claim.Ordinal || claim.Version.Compare(version) >= 0 {
			continue
		}
		list = append(list, annotateClaim{
			claim.Ordinal, map[string]*string{protocol.AnnotationVersion: new(version.String())},
			describe("marking claim %s with Qdrant %s, which all servers run: from now on, no older server starts on it", claim.Name, version),
		})
	}
	if len(list) == 0 || !allThere(f, p) {
		return nil
	}
	if whole, _ := p.Whole(); !whole {
		return nil
	}
	return list
}

// oldestServer returns the oldest version that a member runs; it is unknown if one of them does not say its version
// now.
func oldestServer(p topology.ClusterState) serverversion.Minor {
	var oldest serverversion.Minor
	for _, m := range p.Members {
		if !p.Joined(m.ID) {
			continue
		}
		version := serverversion.Parse(m.Version)
		if !m.Answers || !m.Reported || !version.Known() {
			return serverversion.Minor{}
		}
		if !oldest.Known() || version.Compare(oldest) < 0 {
			oldest = version
		}
	}
	return oldest
}

// keepQuotas sets the quotas of the cluster if a server has others. It waits until every server is new enough, and
// until the claims say so too, because the entry stays in the consensus log: a server before 1.19 that reads it later
// leaves the consensus for good. It does not wait until all shards are whole: a limit that is too low may be what
// hinders that.
func keepQuotas(f Snapshot, p topology.ClusterState, wanted *clusterapi.Quotas) []Task {
	if wanted == nil || oldestServer(p).Compare(serverversion.Quotas) < 0 || !allThere(f, p) || len(f.Unreadable) > 0 {
		return nil
	}
	differ := false
	for _, m := range p.Members {
		if !p.Joined(m.ID) {
			continue
		}
		claim, found := f.claim(m.Ordinal)
		if !found || claim.Version.Compare(serverversion.Quotas) < 0 || m.Quota == nil {
			return nil
		}
		differ = differ || m.Quota.Limits.String() != wanted.String()
	}
	if !differ {
		return nil
	}
	return []Task{setQuotas{*wanted, describe("setting the quotas of all servers to %s", wanted)}}
}

// ignoredLimits reports the collections whose limit on the disk is gone with the upgrade, as long as a server before
// 1.19 is there to report it, unless the quotas replace it.
func ignoredLimits(p topology.ClusterState, quotas *clusterapi.Quotas) []Note {
	newer := false
	for _, m := range p.Members {
		newer = newer || p.Joined(m.ID) && serverversion.Parse(m.Version).Compare(serverversion.Quotas) >= 0
	}
	names := LimitedCollections(p)
	if !newer || len(names) == 0 || quotas != nil && quotas.Enabled && quotas.Disk > 0 {
		return nil
	}
	return []Note{{Reason: LimitIgnored, Subject: "disk", Warning: true, Text: fmt.Sprintf("servers from Qdrant %s on ignore the disk limit that strict mode sets in the collections %s: "+
		"set quotas.maxDiskUsagePercent and quotas.enabled=true, which hold for all collections", serverversion.Quotas, FirstNames(names, MostNames))}}
}

// LimitedCollections returns the collections in which strict mode limits the use of the disk, by the word of servers
// before 1.19.
func LimitedCollections(p topology.ClusterState) []string {
	var names []string
	for _, c := range p.Collections {
		if c.DiskLimit > 0 {
			names = append(names, c.Name)
		}
	}
	return names
}
