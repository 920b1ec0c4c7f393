package grpcwire

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestACallFramesItsMessage(t *testing.T) {
	t.Parallel()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		frame, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		assert.Equal(t, []byte{0, 0, 0, 0, 3, 0x10, 0xac, 0x02}, frame)
		w.Header().Set("Grpc-Status", "0")
		_, _ = w.Write(frame)
	}))
	defer echo.Close()
	sent := Field{Number: 2, Integer: 300}
	answer, err := Call(t.Context(), echo.Client().Transport, echo.URL, "/echo", Encode(sent))
	require.NoError(t, err)
	assert.Equal(t, []Field{sent}, answer)
}
