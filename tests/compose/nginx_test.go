//go:build compose

package compose

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
)

const otherSite = "https://other.example"

// Given the stack without a key, when a browser sends the requests of other sites, then they are refused and change nothing, while
// programs and the dashboard are served. With a key, the server decides alone.
func TestOtherSites(t *testing.T) {
	t.Parallel()
	stack := newStack(t, []string{"qdrant"}, map[string]string{"QDRANT_ALLOWED_HOSTS": "qdrant.test, Default,localhost"}, stackFile)
	stack.must(t, "up", "--detach")
	open := stack.ready(t)

	t.Run("are refused", func(t *testing.T) { refusesOtherSites(t, open) })
	t.Run("own names and origins are served", func(t *testing.T) {
		for _, host := range []string{"localhost", "LOCALHOST:6333", "192.0.2.1:80", "[::1]:6333", "host.docker.internal:6333", "qdrant.test:6333", "default"} {
			assert.Equal(t, http.StatusOK, open.send(t, http.MethodGet, "/collections", nil, "Host", host).StatusCode, host)
			assert.Equal(t, http.StatusOK, open.send(t, http.MethodGet, "/collections", nil, "Host", host, "Origin", "http://"+host).StatusCode, host)
		}
		for who, header := range map[string][]string{
			"a link on another site": {"Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate"},
			"a development server":   {"Sec-Fetch-Site", "same-origin", "Origin", "http://localhost:5173"},
		} {
			assert.Equal(t, http.StatusOK, open.send(t, http.MethodGet, "/", nil, header...).StatusCode, who)
		}
	})
	// Only the server is recreated from here on, as `docker compose run` does for a service that depends on it.
	t.Run("a front end with a key is served", func(t *testing.T) {
		stack.env["QDRANT_API_KEY"], stack.env["QDRANT_CORS"] = "sesame", "true"
		stack.must(t, "up", "--detach", "qdrant")
		nobody := stack.ready(t)
		owner := server{url: nobody.url, key: "sesame"}
		preflight := nobody.send(t, http.MethodOptions, "/collections", nil, "Origin", otherSite, "Access-Control-Request-Method", "GET")
		assert.Equal(t, otherSite, preflight.Header.Get("Access-Control-Allow-Origin"))
		answer := owner.send(t, http.MethodPost, "/collections/mine/points/count", strings.NewReader("{}"),
			"Origin", otherSite, "Host", "any.example", "Content-Type", "application/json")
		assert.Contains(t, answer.Text, `"count":100`)
		assert.Equal(t, otherSite, answer.Header.Get("Access-Control-Allow-Origin"))
		assert.Equal(t, http.StatusUnauthorized, nobody.send(t, http.MethodGet, "/collections", nil, "Origin", otherSite).StatusCode)
	})
	t.Run("CORS without a key opens nothing", func(t *testing.T) {
		stack.env["QDRANT_API_KEY"] = ""
		stack.must(t, "up", "--detach", "qdrant")
		guessing := server{url: stack.ready(t).url, key: "any"}
		assert.Equal(t, http.StatusForbidden, guessing.send(t, http.MethodDelete, "/collections/mine", nil, "Origin", otherSite).StatusCode)
		assert.Equal(t, 100, guessing.count(t, "mine"))
	})
	t.Run("a list that is wrong is named", func(t *testing.T) {
		stack.env["QDRANT_ALLOWED_HOSTS"] = "qdrant.test:6333"
		_, err := stack.compose(t.Context(), "run", "--rm", "-T", "--no-deps", "nginx")
		require.ErrorContains(t, err, "QDRANT_ALLOWED_HOSTS: qdrant.test:6333 is no host name")
	})
}

// refusesOtherSites leaves the collection mine with 100 points.
func refusesOtherSites(t *testing.T, open server) {
	t.Helper()
	open.create(t, "mine")
	empty := open.snapshot(t, "mine")
	open.fill(t, "mine", 100)

	// A browser sends a form to any site without asking first.
	answer := open.upload(t, "mine", empty, "Origin", otherSite, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "no-cors")
	assert.Equal(t, http.StatusForbidden, answer.StatusCode)
	assert.Contains(t, answer.Text, "set QDRANT_API_KEY")
	assert.Equal(t, 100, open.count(t, "mine"))

	for _, origin := range []string{"null", "http://127.0.0.1:3000", open.url + ".other.example"} {
		assert.Equal(t, http.StatusForbidden, open.send(t, http.MethodGet, "/collections", nil, "Origin", origin).StatusCode, origin)
	}
	// To the browser, a site that has pointed its name at this machine is the same origin.
	for _, host := range []string{"other.example:6333", "localhost.other.example", "127.0.0.1.other.example", "qdrant.test.other.example", "qdrant-test"} {
		answer := open.send(t, http.MethodGet, "/collections", nil, "Host", host, "Sec-Fetch-Site", "same-origin")
		assert.Equal(t, http.StatusForbidden, answer.StatusCode, host)
		assert.Contains(t, answer.Text, "QDRANT_ALLOWED_HOSTS", host)
	}
}

// Given the stack, when clients do what they did with the server's own port, then nginx is not in their way.
func TestNginxHasNoLimits(t *testing.T) {
	t.Parallel()
	stack := newStack(t, []string{"qdrant"}, nil, stackFile)
	stack.must(t, "up", "--detach")
	server := stack.ready(t)

	t.Run("a snapshot that is larger than its disk", func(t *testing.T) {
		server.create(t, "large")
		for id := range 5 {
			noise := make([]byte, 8<<20)
			_, _ = rand.Read(noise) // it never fails
			point := map[string]any{"id": id, "vector": []int{1, 0, 0, 0}, "payload": map[string]any{"noise": noise}}
			server.result(t, http.MethodPut, "/collections/large/points?wait=true", map[string]any{"points": []any{point}}, nil)
		}
		snapshot := server.snapshot(t, "large")
		require.Greater(t, len(snapshot), 40<<20)
		answer := server.upload(t, "copy", snapshot)
		require.Equal(t, http.StatusOK, answer.StatusCode, answer.Text)
		assert.Equal(t, 5, server.count(t, "copy"))
	})
	t.Run("administrative paths, encoded names and long tokens", func(t *testing.T) {
		server.create(t, "a%20b%25")
		for _, path := range []string{"/metrics", "/snapshots", "/collections/a%20b%25/shards/0/snapshots"} {
			assert.Equal(t, http.StatusOK, server.send(t, http.MethodGet, path, nil, "Authorization", "Bearer "+strings.Repeat("x", 20_000)).StatusCode, path)
		}
	})
	t.Run("a request that takes more than nginx's default of a minute", func(t *testing.T) {
		stack.must(t, "kill", "--signal", "STOP", "qdrant")
		resumed := make(chan error, 1)
		time.AfterFunc(65*time.Second, func() {
			_, err := stack.compose(t.Context(), "kill", "--signal", "CONT", "qdrant")
			resumed <- err
		})
		assert.Equal(t, http.StatusOK, server.status(t, http.MethodGet, "/collections", nil))
		require.NoError(t, <-resumed)
	})
	t.Run("a server at a new address", func(t *testing.T) {
		network := stack.project + "_default"
		address := func() string { return stack.inspect(t, "qdrant").NetworkSettings.Networks[network].IPAddress }
		before, nginx := address(), stack.container(t, "nginx")
		stack.must(t, "rm", "--stop", "--force", "qdrant")
		assert.Equal(t, http.StatusBadGateway, server.status(t, http.MethodGet, "/readiness", nil))
		occupy(t, network)

		stack.must(t, "up", "--detach", "qdrant")
		require.NotEqual(t, before, address())
		assert.Equal(t, 5, answering(t, server.url).count(t, "large"))
		assert.Equal(t, nginx, stack.container(t, "nginx"))
	})
}

// occupy starts a container, which takes the address that has just become free.
func occupy(t *testing.T, network string) {
	t.Helper()
	id, err := run(t.Context(), nil, "docker", "run", "--detach", "--network", network, "--entrypoint", "sleep", images.Nginx, "600")
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := run(context.WithoutCancel(t.Context()), nil, "docker", "rm", "--force", id)
		assert.NoError(t, err)
	})
}

// snapshot takes a snapshot of a collection, and downloads it.
func (s server) snapshot(t *testing.T, collection string) []byte {
	t.Helper()
	var taken struct {
		Name string `json:"name"`
	}
	path := "/collections/" + collection + "/snapshots"
	s.result(t, http.MethodPost, path, nil, &taken)
	status, content, err := s.get(t.Context(), path+"/"+taken.Name)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status)
	return content
}

// upload sends a snapshot as a form does.
func (s server) upload(t *testing.T, collection string, snapshot []byte, header ...string) resttest.Answer {
	t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("snapshot", "upload.snapshot")
	require.NoError(t, err)
	_, err = io.Copy(file, bytes.NewReader(snapshot))
	require.NoError(t, errors.Join(err, form.Close()))
	header = append(header, "Content-Type", form.FormDataContentType())
	return s.send(t, http.MethodPost, "/collections/"+collection+"/snapshots/upload", &body, header...)
}
