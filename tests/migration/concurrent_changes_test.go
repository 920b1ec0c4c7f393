package migration

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// In these scenes of TestTheVerdict, one side changes while the command runs.

// before returns a flag with another address of the source, which makes a change before the first call of a method.
// The command calls Scroll when it begins to compare, and Count when it has compared.
func (m move) before(method string, change func()) string {
	once := sync.OnceFunc(change)
	h2c := new(http.Protocols)
	h2c.SetUnencryptedHTTP2(true)
	relay := httptest.NewUnstartedServer(&httputil.ReverseProxy{Transport: &http.Transport{Protocols: h2c}, Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", m.source.GRPC()
		if strings.HasSuffix(r.In.URL.Path, "/"+method) {
			once()
		}
	}})
	relay.Config.Protocols = h2c
	relay.Start()
	m.Cleanup(relay.Close)
	return "--target=" + relay.Listener.Addr().String()
}

func (m move) changeOfSource(method, path, body string) func() {
	return func() {
		_, err := resttest.SendJSON(m.Context(), fullKey, method, m.source.URL()+"/collections/"+path, body)
		assert.NoError(m, err)
	}
}

// besideAWriter replaces a point by another one when the comparison counts, so the count stays right.
func besideAWriter(m move, name string) {
	const swap = `{"operations": [{"delete": ` + firstPoint + `}, {"upsert": {"points": [{"id": 3, "vector": [3]}]}}]}`
	target := m.before("Count", m.changeOfSource("POST", name+"/points/batch?wait=true", swap))
	assert.Contains(m, m.fails(name, target, "--delete", "--yes"), "a writer is still running")
	assert.Contains(m, m.succeeds(m.migration(name, target, "--delete", "--yes")), equal)
}

// besideANewCollection has a source of its own, because it moves all collections.
func besideANewCollection(m move, name string) {
	m.source = qdrantprocess.Start(m, 1, qdrantprocess.Options{}).Servers[0]
	m.atSource("PUT", name, oneNumber)
	target := m.before("Count", m.changeOfSource("PUT", "late", oneNumber))
	assert.Contains(m, m.fails(target, "--yes"), "the source has the new collections [late]")
}

// overtakenInTheFirstPass: another source is migrated into the copy after the command has read its record.
func overtakenInTheFirstPass(m move, name string) {
	other := m.secondSource(name).migration(name, "--into-existing", "--yes")
	target := m.before("Scroll", func() { _ = other.Run() }) // it fails if it finds the points of the first
	said, err := m.migration(name, target, "--into-existing", "--delete", "--yes").CombinedOutput()
	m.atRelease("GET", name+"/points/9", "")
	require.Error(m, err)
	assert.Contains(m, string(said), "another source was migrated into")
}

func overtakenInALaterPass(m move, name string) {
	m.succeeds(m.migration(name))
	overtakenInTheFirstPass(m, name)
}
