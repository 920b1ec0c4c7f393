package proxychecks

import (
	"encoding/binary"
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
	for text, want := range map[string]request{
		"PATCH /collections/c":                                                    {update, "c", false},
		"PATCH //%63ollections//a%2Fb/?a=7":                                       {update, "a/b", false},
		"DELETE /collections/c/":                                                  {deletion, "c", false},
		"PUT /collections/c/vectors/recover":                                      {vectorName, "c", false},
		"DELETE /collections/c/vectors/v":                                         {vectorName, "c", false},
		"POST /collections/c/snapshots":                                           {snapshot, "c", false},
		"POST /collections/c/snapshots/upload":                                    {restore, "c", true},
		"POST /collections/c/snapshots/%75pload/?priority=snapshot&wait=true":     {restore, "c", true},
		"POST /collections/c/snapshots/upload?priority=replica":                   {restore, "c", false},
		"POST /collections/c/snapshots/upload?wait=false":                         {restore, "c", false},
		`PUT /collections/c/snapshots/recover?priority=replica {"priority":null}`: {restore, "c", true},
		`PUT /collections/c/snapshots/recover {"priority":"no_sync"}`:             {restore, "c", false},
	} {
		words := append(strings.Fields(text), "")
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
	for method, c := range map[string]struct {
		message proto.Message
		want    kind
	}{
		"Collections/Update":      {&qdrant.UpdateCollection{CollectionName: "c", Params: &qdrant.CollectionParamsDiff{}}, update},
		"Collections/Delete":      {&qdrant.DeleteCollection{CollectionName: "c"}, deletion},
		"Points/CreateVectorName": {&qdrant.CreateVectorNameRequest{CollectionName: "c"}, vectorName},
		"Points/DeleteVectorName": {&qdrant.DeleteVectorNameRequest{CollectionName: "c"}, vectorName},
		"Snapshots/Create":        {&qdrant.CreateSnapshotRequest{CollectionName: "c"}, snapshot},
	} {
		got, err := parse(httptest.NewRequest("POST", "/qdrant."+method, nil), frame(t, c.message))
		require.NoError(t, err, method)
		assert.Equal(t, request{c.want, "c", false}, got, method)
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
