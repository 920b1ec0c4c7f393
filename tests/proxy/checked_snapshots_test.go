package proxy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// download creates a snapshot, and returns its name and its bytes.
func (i installation) download(t *testing.T, collection string) (name, snapshot string) {
	t.Helper()
	var created struct{ Result struct{ Name string } }
	require.NoError(t, json.Unmarshal([]byte(i.must(t, "POST", "/collections/"+collection+"/snapshots", "")), &created))
	return created.Result.Name, i.must(t, "GET", "/collections/"+collection+"/snapshots/"+created.Result.Name, "")
}

// asForm returns the body of an upload, and its Content-Type.
func asForm(t *testing.T, snapshot string) (body, contentType string) {
	t.Helper()
	var all bytes.Buffer
	form := multipart.NewWriter(&all)
	file, err := form.CreateFormFile("snapshot", "x.snapshot")
	require.NoError(t, err)
	_, err = file.Write([]byte(snapshot))
	require.NoError(t, err)
	require.NoError(t, form.Close())
	return all.String(), form.FormDataContentType()
}

// requirePointsOnEachReplica waits until the collection of one shard has healed.
func (i installation) requirePointsOnEachReplica(t *testing.T, collection string, points int) {
	t.Helper()
	for _, server := range i.cluster.Servers {
		peer := i.peer(t, server)
		patiently.EventuallyTrue(t, fmt.Sprintf("%d Active points on %s", points, server.Name), func() bool {
			view, err := peer.CollectionCluster(t.Context(), collection)
			count, countErr := peer.CountReplica(t.Context(), collection, 0, true)
			healed := err == nil && view.ActiveReplicas()[0] == len(i.cluster.Servers)
			return healed && countErr == nil && count == int64(points)
		})
	}
}

// TestASnapshotOverACollectionIsRefused: Given a collection that was deleted by mistake, created again and written to; When its snapshot is
// recovered; Then that is refused, and the two remedies of the message give every replica all points.
func TestASnapshotOverACollectionIsRefused(t *testing.T) {
	slowtest.Skip(t)
	i := installPeers(t, 3, "wal: {capacityMb: 1}")
	const settings = `{"vectors": {"size": 64, "distance": "Dot"}, "shard_number": 1}`
	i.must(t, "PUT", "/collections/docs?timeout=60", settings)
	i.fill(t, "docs", 0, 1000)
	name, snapshot := i.download(t, "docs")
	form, contentType := asForm(t, snapshot)
	upload := func(collection string, header ...string) (int, string) {
		answer := i.send(t, "POST", "/collections/"+collection+"/snapshots/upload?wait=true", form, append(header, "Content-Type", contentType)...)
		requireHeaders(t, answer, headers)
		return answer.StatusCode, answer.Text
	}
	i.must(t, "DELETE", "/collections/docs", "")
	i.must(t, "PUT", "/collections/docs?timeout=60", settings)
	i.fill(t, "docs", 5000, 5015)

	code, text := upload("docs")
	assert.Equal(t, http.StatusConflict, code)
	assert.Regexp(t, `^\{"status":\{"error":"collection docs exists, .*under another name.*"\},"time":0\}$`, text)
	location := fmt.Sprintf(`{"location": "file://%s/snapshots/docs/%s"}`, i.cluster.Servers[0].Directory, name)
	assert.Equal(t, http.StatusConflict, i.send(t, "PUT", "/collections/docs/snapshots/recover", location).StatusCode)
	code, text = upload("docs", "Api-Key", "wrong")
	assert.Equal(t, http.StatusUnauthorized, code, text)
	i.requirePointsOnEachReplica(t, "docs", 15)

	code, text = upload("again")
	require.Equal(t, http.StatusOK, code, text)
	i.requirePointsOnEachReplica(t, "again", 1000)
	i.must(t, "POST", "/collections/docs/points/delete?wait=true", `{"filter": {}}`)
	code, text = upload("docs")
	assert.Equal(t, http.StatusConflict, code, "the replicas of an empty collection have clocks too: %s", text)
	i.must(t, "DELETE", "/collections/docs", "")
	i.must(t, "PUT", "/collections/docs/snapshots/recover", location)
	i.requirePointsOnEachReplica(t, "docs", 1000)

	code, text = upload("again", "X-Skip-Checks", "true")
	assert.Equal(t, http.StatusOK, code, text)
}

// TestAnIncompleteSnapshotIsRefused: Given three shards with two replicas, so that each server lacks one; When a client asks for a
// snapshot; Then none is written, unless it skips the check. With three replicas it gets one.
func TestAnIncompleteSnapshotIsRefused(t *testing.T) {
	slowtest.Skip(t)
	i := installPeers(t, 3, "wal: {capacityMb: 1}")
	db := i.grpcClient(t)
	i.must(t, "PUT", "/collections/spread?timeout=60", `{"replication_factor": 2, "write_consistency_factor": 1}`)
	i.must(t, "PUT", "/collections/whole?timeout=60", `{}`)
	const incomplete = "has Active replicas of only 2 of its 3 shards: take a backup"

	answer := i.send(t, "POST", "/collections/spread/snapshots?wait=false", "")
	assert.Equal(t, http.StatusConflict, answer.StatusCode)
	assert.Contains(t, answer.Text, incomplete)
	_, err := db.CreateSnapshot(t.Context(), "spread")
	assert.Equal(t, codes.FailedPrecondition, status.Code(err))
	assert.ErrorContains(t, err, incomplete)
	written, err := db.ListSnapshots(t.Context(), "spread")
	require.NoError(t, err)
	assert.Empty(t, written)

	_, err = db.CreateSnapshot(metadata.AppendToOutgoingContext(t.Context(), "x-skip-checks", "true"), "spread")
	assert.NoError(t, err)
	created, err := db.CreateSnapshot(t.Context(), "whole")
	require.NoError(t, err)
	i.must(t, "DELETE", "/collections/whole/snapshots/"+created.GetName(), "")
	i.download(t, "whole")
	_, err = db.CreateSnapshot(t.Context(), "none")
	assert.Equal(t, codes.NotFound, status.Code(err), "%v", err)
	assert.Equal(t, http.StatusNotFound, i.send(t, "POST", "/collections/none/snapshots", "").StatusCode)
}

// TestARequestThatCannotBeCheckedCanBeRepeated: without a server, each checked request fails with a status that clients retry.
func TestARequestThatCannotBeCheckedCanBeRepeated(t *testing.T) {
	t.Parallel()
	i := install(t, "")
	db := i.grpcClient(t)
	i.cluster.Servers[0].Kill()
	for path, method := range map[string]string{"": "PATCH", "/snapshots": "POST", "/snapshots/upload": "POST", "/snapshots/recover": "PUT"} {
		answer := i.send(t, method, "/collections/c"+path, `{"params": {}}`)
		assert.Equal(t, http.StatusServiceUnavailable, answer.StatusCode, path)
		assert.Contains(t, answer.Text, "nothing was changed: no server answers", path)
	}
	_, err := db.CreateSnapshot(t.Context(), "c")
	assert.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
}

func TestWithoutItsChecksTheProxyRefusesWhatNeedsThem(t *testing.T) {
	t.Parallel()
	i := install(t, "")
	i.must(t, "PUT", "/collections/c?timeout=60", `{"shard_number": 1}`)
	require.NoError(t, i.StopChecks())
	const text = "the proxy cannot check the request: repeat it, or send the header X-Skip-Checks: true"
	for _, request := range []string{
		"PATCH /collections/c", "PATCH /%63ollections/c", "DELETE /collections/c/", "DELETE /collections/c/%76ectors/v", "PUT /collections/a%2Fb/vectors/v",
		"POST /collections/c/%73napshots", "POST /collections/a%2Fb/snapshots", "POST //collections/c/snapshots/%75pload",
	} {
		method, path, _ := strings.Cut(request, " ")
		answer := i.send(t, method, path, `{}`)
		assert.Equal(t, http.StatusServiceUnavailable, answer.StatusCode, request)
		assert.Contains(t, answer.Text, text, request)
	}
	for _, path := range []string{"/collections/new", "/collections/c/shards", "/collections/new/snapshots/recover"} {
		answer := i.send(t, "PUT", path, `{}`, "X-Skip-Checks", "true")
		assert.Equal(t, http.StatusServiceUnavailable, answer.StatusCode, path)
		assert.Contains(t, answer.Text, `cannot check the request: repeat it"`, path)
	}
	err := i.grpcClient(t).DeleteCollection(t.Context(), "c")
	assert.Equal(t, codes.Unavailable, status.Code(err))
	assert.ErrorContains(t, err, text)
	assert.Equal(t, http.StatusBadRequest, i.send(t, "PUT", "/collections/c/points/vectors/", `{}`).StatusCode, "a write needs no check")
	assert.Equal(t, http.StatusOK, i.send(t, "DELETE", "/collections/c", "", "X-Skip-Checks", "true").StatusCode)
}

// TestWhichSnapshotsARestoreAccepts: a server compares the vectors' on_disk in a snapshot with that of the collection, which has
// got the release's default unless its request had one.
func TestWhichSnapshotsARestoreAccepts(t *testing.T) {
	slowtest.Skip(t)
	cached, cold := install(t, ""), install(t, "collection: {vectorsMemory: cold}")
	create := func(name, more string) {
		cached.must(t, "PUT", "/collections/"+name+"?timeout=60", `{"shard_number": 1, "vectors": {"size": 64, "distance": "Dot"`+more+`}}`)
	}
	upload := func(to installation, name, snapshot, skip string) int {
		form, contentType := asForm(t, snapshot)
		return to.send(t, "POST", "/collections/"+name+"/snapshots/upload", form, "Content-Type", contentType, "X-Skip-Checks", skip).StatusCode
	}
	create("earlier", `, "on_disk": false`)
	create("new", "")
	_, earlier := cached.download(t, "earlier")
	_, current := cached.download(t, "new")

	assert.Equal(t, http.StatusOK, upload(cached, "a", earlier, "false"))
	create("b", "")
	assert.Equal(t, http.StatusBadRequest, upload(cached, "b", earlier, "true"), "a collection that was created first")
	create("c", `, "on_disk": false`)
	assert.Equal(t, http.StatusOK, upload(cached, "c", earlier, "true"))

	assert.Equal(t, http.StatusBadRequest, upload(cold, "d", current, "false"), "a release that has a default")
	cached.must(t, "PATCH", "/collections/new", `{"vectors": {"": {"on_disk": false}}}`)
	_, current = cached.download(t, "new")
	assert.Equal(t, http.StatusOK, upload(cold, "e", current, "false"))
}

func TestAMemmapThresholdCountsUnlessOnDiskIsSet(t *testing.T) {
	slowtest.Skip(t)
	i := install(t, "")
	for name, c := range map[string]struct{ more, storage string }{"unset": {"", "Mmap"}, "set": {`, "on_disk": false`, "InRamMmap"}} {
		i.must(t, "PUT", "/collections/c?timeout=60", `{"shard_number": 1, "vectors": {"size": 64, "distance": "Dot"`+c.more+`},
			"optimizers_config": {"memmap_threshold": 10, "indexing_threshold": 10}}`)
		i.fill(t, "c", 0, 100)
		patiently.EventuallyTrue(t, "a segment of the type "+c.storage+" with on_disk "+name, func() bool {
			return strings.Contains(i.must(t, "GET", "/telemetry?details_level=4", ""), `"storage_type":"`+c.storage+`"`)
		})
		i.must(t, "DELETE", "/collections/c", "")
	}
}
