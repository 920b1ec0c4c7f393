package grpcwire

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func TestACallFramesItsMessage(t *testing.T) {
	t.Parallel()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		frame, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		assert.Equal(t, []byte{0, 0, 0, 0, 3, 0x08, 0xac, 0x02}, frame)
		w.Header().Set("Grpc-Status", "0")
		_, _ = w.Write(frame)
	}))
	defer echo.Close()
	var answer wrapperspb.UInt64Value
	err := Call(t.Context(), echo.Client().Transport, echo.URL, "/echo", wrapperspb.UInt64(300), &answer)
	require.NoError(t, err)
	assert.EqualValues(t, 300, answer.GetValue())
}
