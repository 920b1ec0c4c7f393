package compatibility

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	snapshotfake "github.com/kubernetes-csi/external-snapshotter/client/v8/clientset/versioned/fake"
	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdranttest"
	"github.com/qdrant-shepherd/shepherd/client/vector"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/lone"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/start"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/volumesnapshot"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

const formats = "testdata/formats"

func TestAStoredClaimAndItsVolume(t *testing.T) {
	t.Parallel()
	names := kube.Names{Namespace: "n", StatefulSet: "q"}
	stored := &corev1.PersistentVolumeClaim{Namespace: "n", Name: names.Claim(0)}
	require.NoError(t, json.Unmarshal(read(t, formats, "claim/annotations.json"), &stored.Annotations))
	claim, _, err := kube.New(fake.NewClientset(stored), names).Claim(t.Context(), 0)
	require.NoError(t, err)
	assert.EqualValues(t, 7, claim.Peer)
	assert.Equal(t, 2, claim.Starts)
	volume, err := start.ReadVolume(formats + "/claim/volume")
	require.NoError(t, err)
	assert.Equal(t, claim.Starts, volume.Starts)
	assert.Equal(t, claim.Peer, volume.State.Peer)
}

func TestAStoredRecordOfLoneWrites(t *testing.T) {
	t.Parallel()
	text := string(read(t, start.NotePath(formats+"/lone-writes", lone.File)))
	record, err := protocol.ParseLoneWrites(text)
	require.NoError(t, err)
	require.Len(t, record, 2)
	assert.Equal(t, []string{"docs", "words"}, record[0].Collections)
	assert.Equal(t, 38*time.Second, record[1].Until.Sub(record[1].From))
	assert.JSONEq(t, text, record.String())
}

func TestAStoredRecordOfCancelledOptimizations(t *testing.T) {
	t.Parallel()
	var data map[string]string
	require.NoError(t, json.Unmarshal(read(t, formats, "cancelled-optimizations.json"), &data))
	record, err := protocol.ReadCancelledOptimizations(data)
	require.NoError(t, err)
	at := func(hour, minute int) time.Time { return time.Date(2027, 1, 4, hour, minute, 0, 0, time.UTC) }
	assert.Equal(t, protocol.CancelledOptimizations{
		Open:    protocol.Spans{{From: at(12, 0), Until: at(12, 7), Collections: []string{"docs", "words"}}},
		Cleared: protocol.Spans{{From: at(9, 0), Until: at(9, 1), Collections: []string{"docs"}}},
		Judged:  map[string]time.Time{"q-qdrant-0": at(12, 7).Add(-4876543211 * time.Nanosecond)},
	}, record)
	written := map[string]string{}
	record.Write(written)
	assert.Equal(t, data, written)
}

func TestAStoredSetOfVolumeSnapshots(t *testing.T) {
	t.Parallel()
	var stored snapshotv1.VolumeSnapshotList
	require.NoError(t, json.Unmarshal(read(t, formats, "volume-snapshots.json"), &stored))
	client := volumesnapshot.Client{
		Names:     kube.Names{Namespace: "production", StatefulSet: "q"},
		Core:      fake.NewClientset(&corev1.Namespace{Name: "production"}),
		Snapshots: snapshotfake.NewSimpleClientset(&stored).SnapshotV1(), //nolint:staticcheck // the module has no NewClientset
	}
	set, err := client.Restore(t.Context(), volumesnapshot.RestoreOptions{To: client.Names})
	require.NoError(t, err)
	assert.Equal(t, volumesnapshot.Cut{Term: 3, Commit: 40, Peers: []clusterapi.PeerID{101, 102, 103}, Server: "1.19.0", Points: 1000}, set.Cut)
	claim, err := client.Core.CoreV1().PersistentVolumeClaims("production").Get(t.Context(), "qdrant-storage-q-2", metav1.GetOptions{})
	require.NoError(t, err)
	assert.Equal(t, "fast", *claim.Spec.StorageClassName)
	assert.Equal(t, "103", claim.Annotations[protocol.AnnotationPeer])
}

// TestAStoredBackup compares a restore with what was read from the source of the backup.
func TestAStoredBackup(t *testing.T) {
	t.Parallel()
	for version, collections := range map[string]int{"v1": 8, "v2": 2} {
		t.Run(version, func(t *testing.T) { testStoredBackup(t, version, collections) })
	}
}

func testStoredBackup(t *testing.T, version string, collections int) {
	t.Parallel()
	url, store := qdrantprocess.Start(t, 1, qdrantprocess.Options{}).Servers[0].URL(), objectstore.Start(t, "127.0.0.1")
	store.MC(t, "cp", "--recursive", formats+"/backup-"+version+"/objects/"+version, "store/"+objectstore.Bucket+"/")
	var said strings.Builder
	args := []string{"restore", "--endpoint=" + store.URL, "--bucket=" + objectstore.Bucket, "--url=" + url, "--replication-factor=1"}
	process := command.Process{Env: func(name string) string { return objectstore.Keys(objectstore.Root)[name] }, Out: io.Discard, Err: &said, Dial: connect.Dial}
	require.Zero(t, command.Run(t.Context(), "test", args, process), &said)

	var want struct {
		Aliases     map[string]string
		Collections map[string]struct{ Points []point }
	}
	require.NoError(t, json.Unmarshal(read(t, formats, "backup-"+version+"/expected.json"), &want))
	require.Len(t, want.Collections, collections)
	server := clusterapi.New(url, "")
	aliases, err := server.Aliases(t.Context())
	require.NoError(t, err)
	assert.Equal(t, want.Aliases, aliases)
	require.NoError(t, server.EachConfig(t.Context(), func(name string, config clusterapi.Object) {
		assert.NotEqual(t, "auto", config["rescoring_strategy"], "%s must rescore as its source did", name)
	}))
	for name, collection := range want.Collections {
		view, err := server.CollectionCluster(t.Context(), name)
		require.NoError(t, err)
		var all []point
		for _, replica := range view.Replicas {
			all = append(all, pointsOf(t, server, name, replica.Shard)...)
		}
		assert.ElementsMatch(t, collection.Points, all, name)
	}
}

type point struct{ ID, Payload, Vector any }

func pointsOf(t *testing.T, server *clusterapi.Client, name string, shard clusterapi.ShardID) (all []point) {
	t.Helper()
	for request := (clusterapi.ScrollRequest{Limit: 100, WithPayload: true, WithVector: true}); ; {
		page, err := server.ScrollReplica(t.Context(), name, shard, request)
		require.NoError(t, err)
		var points []point
		text, err := json.Marshal(page.Points)
		require.NoError(t, errors.Join(err, json.Unmarshal(text, &points)))
		all = append(all, points...)
		request.Offset = page.Next
		if page.Next == nil {
			return all
		}
	}
}

// TestAStoredCopy has a copy with the points 1 to 3, of which its source has deleted one since.
func TestAStoredCopy(t *testing.T) {
	t.Parallel()
	target := qdranttest.Start(t, 1, qdranttest.Options{}).Target()
	db, err := vector.Connect(t.Context(), vector.Config{Target: target})
	require.NoError(t, err)
	defer func() { assert.NoError(t, db.Close()) }()
	run := func(line, input string) (code int, said string) {
		var out strings.Builder
		streams := commandline.Streams{In: strings.NewReader(input), Out: &out, Err: &out}
		root := vectorcommand.Root("test", func(string) string { return "" }, streams)
		return commandline.Run(t.Context(), root, strings.Fields(line+" --target "+target), streams), out.String()
	}
	for name, rows := range map[string]string{"docs_v1": "", "docs_v2": "3,[3 1]\n"} {
		code, said := run("load - --format csv --collection "+name, "id,vector\n1,[1 2]\n2,[2 1]\n"+rows)
		require.Zero(t, code, said)
	}
	require.NoError(t, db.Alias(t.Context(), "docs", "docs_v1"))
	var stored map[string]map[string]any
	require.NoError(t, json.Unmarshal(read(t, formats, "copy.json"), &stored))
	marks := map[string]any{}
	for key, record := range stored {
		for field, value := range record {
			if number, is := value.(float64); is {
				record[field] = int64(number)
			}
		}
		marks[key] = record
	}
	set := func(metadata map[string]any) {
		require.NoError(t, db.Raw().UpdateCollection(t.Context(), &qdrant.UpdateCollection{CollectionName: "docs_v2", Metadata: qdrant.NewValueMap(metadata)}))
	}

	set(marks)
	_, said := run("copy docs_v1 docs_v2", "")
	assert.Contains(t, said, "an alias has pointed to collection docs_v2")
	set(map[string]any{"copy_promoted": nil})
	code, said := run("copy docs_v1 docs_v2 --alias docs", "")
	assert.Zero(t, code, said)
	assert.Contains(t, said, "copied 0 documents and deleted 1")
	assert.NotContains(t, said, "vector verify")
}

func TestStoredDecisionsToSkipEntries(t *testing.T) {
	t.Parallel()
	var stored struct{ Annotations, Data map[string]string }
	require.NoError(t, json.Unmarshal(read(t, formats, "skipped-entries.json"), &stored))
	skips, err := protocol.ReadSkips(stored.Data)
	require.NoError(t, err)
	creation, decided := skips.Find(protocol.ParseEntry(stored.Annotations[protocol.AnnotationPendingEntry]).EntryID)
	require.True(t, decided)
	assert.Equal(t, protocol.EntryID{Index: 31, Term: 2, Digest: "0123456789abcdef"}, creation.EntryID)
	assert.EqualValues(t, 7, skips[1].Receiver)
	written := map[string]string{}
	skips.Write(written)
	assert.JSONEq(t, stored.Data[protocol.KeySkips], written[protocol.KeySkips])
}
