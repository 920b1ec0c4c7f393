package proxychecks

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
)

func TestWhichCheckARequestOfRESTNeeds(t *testing.T) {
	t.Parallel()
	type wanted struct {
		kind                 kind
		collection, priority string
	}
	for text, want := range map[string]wanted{
		"PUT /collections/c {}":                                                             {creation, "c", ""},
		"PUT /collections/upload/ {}":                                                       {creation, "upload", ""},
		"PUT /collections/c/%73hards {}":                                                    {shardKey, "c", ""},
		"PATCH /collections/c {}":                                                           {update, "c", ""},
		"PATCH //%63ollections//a%2Fb/?a=7 {}":                                              {update, "a/b", ""},
		"DELETE /collections/c/":                                                            {deletion, "c", ""},
		"PUT /collections/c/vectors/recover":                                                {vectorName, "c", ""},
		"DELETE /collections/c/vectors/v":                                                   {vectorName, "c", ""},
		"POST /collections/c/snapshots":                                                     {snapshot, "c", ""},
		"POST /collections/c/snapshots/upload":                                              {restore, "c", ""},
		"POST /collections/c/snapshots/%75pload/?priority=snapshot&wait=true":               {restore, "c", "snapshot"},
		"POST /collections/c/snapshots/upload?a=b;c&pri%6frity=r%65plica":                   {restore, "c", "replica"},
		`PUT /collections/c/snapshots/recover?priority=replica {"priority":null}`:           {restore, "c", ""},
		`PUT /collections/c/snapshots/recover {"priority":"no_sync","Priority":"snapshot"}`: {restore, "c", "no_sync"},
	} {
		words := append(strings.Fields(text), "")
		got, err := parse(httptest.NewRequest(words[0], words[1], nil), []byte(words[2]))
		require.NoError(t, err, text)
		assert.Equal(t, want, wanted{got.kind, got.collection, got.priority}, text)
	}
}

func TestWhatIsRefusedAtOnce(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("文", 90)
	for text, want := range map[string]string{
		"PUT /collections/" + long + " {}":                                              "270 bytes",
		"POST /collections/" + long + "/snapshots/upload":                               "270 bytes",
		"PUT /collections/" + long + "/snapshots/recover {}":                            "270 bytes",
		`PUT /collections/c {"wal_config":{"wal_retain_closed":0}}`:                     "wal_retain_closed",
		`PATCH /collections/c {"optimizers_config":{"default_segment_number":1000000}}`: "default_segment_number",
		// The server reads these as priority=replica.
		`PUT /collections/c/snapshots/recover {"priority":{"replica":null}}`: "whose priority is a text",
		`PUT /collections/c/snapshots/recover ["file:///a","replica"]`:       "whose priority is a text",
	} {
		words := append(strings.Fields(text), "")
		_, err := parse(httptest.NewRequest(words[0], words[1], nil), []byte(words[2]))
		assert.ErrorContains(t, err, want, text)
	}
}

func TestACompressedCreationIsRead(t *testing.T) {
	t.Parallel()
	var body bytes.Buffer
	zipper := gzip.NewWriter(&body)
	_, err := zipper.Write([]byte(`{"wal_config":{"wal_retain_closed":0}}`))
	require.NoError(t, errors.Join(err, zipper.Close()))
	for encoding, want := range map[string]string{"GZIP": "wal_retain_closed", "br": "send it with gzip, or uncompressed"} {
		r := httptest.NewRequest(http.MethodPut, "/collections/c", nil)
		r.Header.Set("Content-Encoding", encoding)
		_, err := parse(r, body.Bytes())
		assert.ErrorContains(t, err, want)
	}
}

func frame(t *testing.T, message proto.Message) []byte {
	t.Helper()
	encoded, err := proto.Marshal(message)
	require.NoError(t, err)
	return append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(encoded))), encoded...)
}

// The messages are those of Qdrant's client, so that the numbers of the fields are the server's.
func TestWhichCheckACallOfGRPCNeeds(t *testing.T) {
	t.Parallel()
	for method, c := range map[string]struct {
		message proto.Message
		want    kind
	}{
		"Collections/Create":         {&qdrant.CreateCollection{CollectionName: "c", WalConfig: &qdrant.WalConfigDiff{}}, creation},
		"Collections/CreateShardKey": {&qdrant.CreateShardKeyRequest{CollectionName: "c", Request: &qdrant.CreateShardKey{}}, shardKey},
		"Collections/Update":         {&qdrant.UpdateCollection{CollectionName: "c", Params: &qdrant.CollectionParamsDiff{}}, update},
		"Collections/Delete":         {&qdrant.DeleteCollection{CollectionName: "c"}, deletion},
		"Points/CreateVectorName":    {&qdrant.CreateVectorNameRequest{CollectionName: "c"}, vectorName},
		"Points/DeleteVectorName":    {&qdrant.DeleteVectorNameRequest{CollectionName: "c"}, vectorName},
		"Snapshots/Create":           {&qdrant.CreateSnapshotRequest{CollectionName: "c"}, snapshot},
	} {
		got, err := parse(httptest.NewRequest("POST", "/qdrant."+method, nil), frame(t, c.message))
		require.NoError(t, err, method)
		assert.Equal(t, request{kind: c.want, collection: "c"}, got, method)
	}
}

func TestABrokenCallIsRefused(t *testing.T) {
	t.Parallel()
	whole := string(frame(t, &qdrant.UpdateCollection{CollectionName: "c"}))
	for name, body := range map[string]string{
		"empty": "", "cut": whole[:len(whole)-1], "two messages": whole + whole, "no gzip": "\x01" + whole[1:], "no protobuf": "\x00\x00\x00\x00\x01\xff",
	} {
		_, err := parse(httptest.NewRequest("POST", "/qdrant.Collections/Update", nil), []byte(body))
		assert.Error(t, err, name)
	}
}
