package audit

import (
	"context"
	"encoding/json"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/tokens"
)

// shipOnce is the life of a sidecar that is stopped at once.
func shipOnce(t *testing.T, s Shipper) string {
	t.Helper()
	var out strings.Builder
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.Pod, s.Out = "q-0", &out
	require.NoError(t, s.Run(ctx))
	return out.String()
}

func TestShippingAcrossRestarts(t *testing.T) {
	t.Parallel()
	s := Shipper{Directory: t.TempDir(), Reads: true}
	write := func(name, text string, age time.Duration) string {
		path := filepath.Join(s.Directory, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		require.NoError(t, os.Chtimes(path, time.Time{}, time.Now().Add(-age)))
		return path
	}
	line, shipped := `{"result":"ok"}`+"\n", `{"pod":"q-0","result":"ok"}`+"\n"
	write("shepherd-position.v1.json", `{"files":{"audit.1.log":{"shipped":16,"size":16},"audit.0.log":{"shipped":0,"size":5}},"dropped":2}`, 0)
	write("audit.1.log", line+line+`{"resu`, time.Hour)
	assert.Equal(t, shipped, shipOnce(t, s), "after the position, and without the unfinished line")
	assert.InDelta(t, 6, testutil.ToFloat64(Collectors(s.Directory)[0]), 0)
	assert.InDelta(t, 7, testutil.ToFloat64(Collectors(s.Directory)[1]), 0)
	assert.Empty(t, shipOnce(t, s))

	old, newest := write("audit.1.log", line+line+line+"{", time.Hour), write("audit.2.log", line, 0)
	s.MaxSize = 1
	reader, closed := io.Pipe()
	require.NoError(t, reader.Close())
	broken := Shipper{Directory: s.Directory, MaxSize: 1, Out: closed, position: readPosition(s.Directory)}
	assert.Error(t, broken.pass())
	assert.FileExists(t, old, "it is not shipped yet")

	assert.Equal(t, shipped+`{"damaged":"{","pod":"q-0"}`+"\n"+shipped, shipOnce(t, s))
	assert.NoFileExists(t, old)
	assert.FileExists(t, newest)
}

func TestTheLogOfARealServer(t *testing.T) {
	t.Parallel()
	const key = "an API key of at least thirty-two bytes"
	directory, ctx := t.TempDir(), t.Context()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{APIKey: key, Env: []string{
		"QDRANT__SERVICE__JWT_RBAC=true", "QDRANT__AUDIT__ENABLED=true", "QDRANT__AUDIT__DIR=" + directory,
	}}).Servers[0]
	token, err := tokens.Sign("shop", declaration.Token{Collections: map[string]string{"c": "read"}}, "", key, time.Now())
	require.NoError(t, err)
	admin, shop := clusterapi.New(server.URL(), key), clusterapi.New(server.URL(), token)
	require.NoError(t, admin.CreateCollection(ctx, "c", clusterapi.Object{"vectors": clusterapi.Object{"size": 1, "distance": "Dot"}}))
	_, err = shop.Nearest(clusterapi.WithRequestID(ctx, "a-read"), "c", "", json.RawMessage("[1]"))
	require.NoError(t, err)
	require.Error(t, shop.Upsert(clusterapi.WithRequestID(ctx, "a-write"), "c", clusterapi.Object{"id": 1, "vector": []int{1}}))
	require.NoError(t, admin.DeleteCollection(clusterapi.WithRequestID(ctx, "a-drop"), "c"))

	sidecar := httptest.NewServer(Handler(directory, func() []string { return []string{"another key", key} }))
	defer sidecar.Close()
	for want, q := range map[string]Query{"a-read": {Subject: "shop", Request: "a-read"}, "a-write": {Denied: true}, "a-drop": {Collection: "c"}} {
		q.Limit = 1
		assert.EventuallyWithT(t, func(c *assert.CollectT) {
			found, err := q.AtServer(ctx, admin)
			require.NoError(c, err)
			require.Len(c, found, 1)
			assert.Equal(c, want, found[0].RequestID)
			same, err := q.AtSidecar(ctx, sidecar.Client(), sidecar.URL, key)
			require.NoError(c, err)
			assert.Equal(c, found, same)
		}, time.Minute, 200*time.Millisecond)
	}
	_, err = Query{}.AtSidecar(ctx, sidecar.Client(), sidecar.URL, token)
	assert.ErrorContains(t, err, "403")

	shipped := shipOnce(t, Shipper{Directory: directory})
	assert.NotContains(t, shipped, "a-read")
	assert.Regexp(t, `"pod":"q-0".*"subject":"shop".*a-write.*denied`, shipped)
	assert.Contains(t, shipped, "a-drop")
}

func TestACollectionIsSearchedByItsAliasesToo(t *testing.T) {
	t.Parallel()
	aliases := map[string]string{"app": "v2", "app_previous": "v1"}
	for name, want := range map[string][]string{
		"v2": {"v2", "app"}, "v1": {"v1", "app", "app_previous"}, "app": {"app"}, "other": {"other"},
	} {
		queries, note := Query{Collection: name, Limit: 10}.WithAliases(aliases)
		var searched []string
		found, err := Merge(queries, func(q Query) ([]clusterapi.Record, error) {
			searched = append(searched, q.Collection)
			return []clusterapi.Record{{Collection: q.Collection}}, nil
		})
		require.NoError(t, err)
		assert.Equal(t, want, searched)
		assert.Len(t, found, len(want))
		assert.Equal(t, name == "other", note == "", note)
	}
}
