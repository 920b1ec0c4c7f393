package proxychecks

import (
	"encoding/binary"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
)

func TestWhichCheckARequestOfRESTNeeds(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]request{
		`PATCH /collections/c {"hnsw_config":{"m":4}}`:                      {change, "c", defaultWait},
		`PATCH /collections/c {"optimizers_config":{}}`:                     {change, "c", defaultWait},
		`PATCH /collections/c {"metadata":{},"a_later_setting":1}`:          {change, "c", defaultWait},
		`PATCH /collections/c compressed`:                                   {change, "c", defaultWait},
		`PATCH //collections//a%2Fb/?timeout=7 {"params":{}}`:               {change, "a/b", 7 * time.Second},
		`PATCH /collections/c?timeout=18446744073709551615 {"vectors":{}}`:  {change, "c", longestWait},
		`PATCH /collections/c {"metadata":{"hnsw_config":1},"params":null}`: {harmless, "c", defaultWait},
		`PATCH /collections/c {"strict_mode_config":{}}`:                    {harmless, "c", defaultWait},
		`PUT /collections/c/vectors/v {"metadata":{}}`:                      {change, "c", defaultWait},
		`DELETE /collections/c/vectors/v {}`:                                {change, "c", defaultWait},
		`POST /collections/c/snapshots {}`:                                  {snapshot, "c", defaultWait},
		`GET /collections/c/snapshots/upload {}`:                            {recovery, "c", defaultWait},
	} {
		words := strings.Fields(text)
		got, err := parse(httptest.NewRequest(words[0], words[1], nil), []byte(words[2]))
		require.NoError(t, err, text)
		assert.Equal(t, want, got, text)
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
	const update = "Collections/Update"
	seven := new(uint64(7))
	for name, c := range map[string]struct {
		method, deadline string
		message          proto.Message
		want             request
	}{
		"an empty setting": {update, "", &qdrant.UpdateCollection{CollectionName: "c", Params: &qdrant.CollectionParamsDiff{}}, request{change, "c", defaultWait}},
		"metadata and limits": {update, "", &qdrant.UpdateCollection{
			CollectionName: "c", Timeout: seven, StrictModeConfig: &qdrant.StrictModeConfig{}, Metadata: qdrant.NewValueMap(map[string]any{"a": 1}),
		}, request{harmless, "c", 7 * time.Second}},
		"a new vector":        {"Points/CreateVectorName", "1H", &qdrant.CreateVectorNameRequest{CollectionName: "c", Timeout: seven}, request{change, "c", 7 * time.Second}},
		"a deleted vector":    {"Points/DeleteVectorName", "", &qdrant.DeleteVectorNameRequest{CollectionName: "c", Timeout: seven}, request{change, "c", 7 * time.Second}},
		"a deadline":          {"Points/DeleteVectorName", "30000m", &qdrant.DeleteVectorNameRequest{CollectionName: "c"}, request{change, "c", 29 * time.Second}},
		"a deadline in 2 min": {"Points/DeleteVectorName", "2M", &qdrant.DeleteVectorNameRequest{CollectionName: "c"}, request{change, "c", 119 * time.Second}},
		"no time to wait":     {"Points/DeleteVectorName", "900u", &qdrant.DeleteVectorNameRequest{CollectionName: "c"}, request{change, "c", 0}},
		"a snapshot":          {"Snapshots/Create", "", &qdrant.CreateSnapshotRequest{CollectionName: "c"}, request{snapshot, "c", defaultWait}},
	} {
		call := httptest.NewRequest("POST", "/qdrant."+c.method, nil)
		call.Header.Set("Grpc-Timeout", c.deadline)
		got, err := parse(call, frame(t, c.message))
		require.NoError(t, err, name)
		assert.Equal(t, c.want, got, name)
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
