// Package proxy tests the configuration that the chart makes for nginx, with a real nginx in front of a real server.
package proxy

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// nginx is a proxy that runs until the test ends.
type nginx struct{ *profile.Proxy }

// start runs nginx with the configuration of the chart, with shepherd, for some values below `proxy` and some other sections.
func start(t testing.TB, server *qdrantprocess.Server, values string, sections ...string) *nginx {
	t.Helper()
	return startBefore(t, server, profile.AddressesOf(server), values, sections...)
}

// startBefore is start with a Service that has no session affinity. The others lead to the server.
func startBefore(t testing.TB, server *qdrantprocess.Server, searches profile.Addresses, values string, sections ...string) *nginx {
	t.Helper()
	objects := chart.Render(t, "{proxy: {enabled: true, "+values+"}, shepherd: {enabled: true, image: {repository: shepherd}}, "+strings.Join(sections, ", ")+"}")
	return startRendered(t, t.TempDir(), objects, profile.AddressesOf(server), searches)
}

func startRendered(t testing.TB, directory string, objects chart.Objects, server profile.Addresses, searches ...profile.Addresses) *nginx {
	t.Helper()
	if _, err := profile.FindNginx(); err != nil {
		t.Skip("SKIP:", err)
	}
	// The file has the name of the release's role, if it has one.
	files := slices.Collect(maps.Values(objects.ConfigMap(t, "q-qdrant-proxy").Data))
	require.Len(t, files, 1)
	proxy, err := profile.StartProxy(t.Context(), directory, files[0], server, searches...)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, proxy.Stop()) })
	return &nginx{proxy}
}

// accessLog returns the lines of the access log.
func (n *nginx) accessLog(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(n.Directory, "access.log"))
	require.NoError(t, err)
	return string(text)
}
