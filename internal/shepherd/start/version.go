package start

import (
	"fmt"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
)

// wrongVersion returns why the server must not run because of its version, with the version to take; "" if it may. An
// image that does not say its version is compared with nothing.
func wrongVersion(f Facts) string {
	server := f.Server
	if !server.Known() {
		return ""
	}
	if why := unsupported(server, f.Allowed); why != "" {
		return why
	}
	for _, m := range f.Picture.Members {
		if runs := serverversion.Parse(m.Version); m.Answers && runs.Known() && server.Apart(runs) {
			return fmt.Sprintf("%s runs Qdrant %s, and servers that are more than one minor version apart do not work together: set image.tag to the latest patch of %s first",
				m, runs, runs.Toward(server))
		}
	}
	data, claim := dataVersion(f.Claims)
	switch {
	case !data.Known():
		return ""
	case server.Compare(data) < 0:
		return fmt.Sprintf("claim %s says that the whole cluster has run with Qdrant %s, so the data may have what %s cannot read: set image.tag to %s again, or restore a backup into a new release of %s (docs/operations/qdrant-version.md)",
			claim, data, server, data, server)
	case server.Apart(data):
		return fmt.Sprintf("claim %s says that the data was last used with Qdrant %s, and %s would skip a minor version: set image.tag to the latest patch of %s first",
			claim, data, server, data.Toward(server))
	}
	return ""
}

// unsupported returns why shepherd does not run a version, or "".
func unsupported(server, allowed serverversion.Minor) string {
	switch {
	case server.Supported(), server.Later() && server == allowed:
		return ""
	case server.Later():
		return fmt.Sprintf("this version of shepherd does not support Qdrant %s: "+
			"to run it untested, set image.allowUntestedMinor=%[1]s", server)
	}
	return fmt.Sprintf("this version of shepherd does not support Qdrant %s: set image.tag to a version from %s to %s",
		server, serverversion.Oldest, serverversion.Parse(serverversion.Newest))
}

// dataVersion returns the newest version that all servers of the cluster have run, and the claim that says so. The own
// claim is not enough: a new peer reads the consensus log of the others. The state of a peer that was drained is not
// used any more.
func dataVersion(claims []kube.Claim) (newest serverversion.Minor, claim string) {
	for _, c := range claims {
		if c.Drained != 0 && c.Drained == c.Peer {
			continue
		}
		if c.Version.Compare(newest) > 0 {
			newest, claim = c.Version, c.Name
		}
	}
	return newest, claim
}
