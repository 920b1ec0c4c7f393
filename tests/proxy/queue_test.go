package proxy

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
)

// heldFor is beyond the second after which nginx counts a write as held.
const heldFor = 1100 * time.Millisecond

// slowQueue stands in for shepherd, and holds each question until the test answers it.
type slowQueue struct {
	*nginx
	die       func()
	questions chan *http.Request
	answers   chan int
}

func startSlowQueue(t *testing.T) slowQueue {
	t.Helper()
	server := serve(t)
	resttest.OK(t, key, "PUT", server.URL()+"/collections/c", `{"vectors": {"size": 1, "distance": "Dot"}}`)
	q := slowQueue{nginx: start(t, server, "", withKeys), questions: make(chan *http.Request, 1), answers: make(chan int, 1)}
	q.die = q.replaceQueue(t, q.answer)
	return q
}

// replaceQueue has a function answer the questions of nginx, until it dies.
func (n *nginx) replaceQueue(t *testing.T, answer http.HandlerFunc) (die func()) {
	t.Helper()
	n.StopQueue()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", n.Queue)
	require.NoError(t, err)
	server := &http.Server{Handler: answer}
	go func() { _ = server.Serve(listener) }()
	die = func() { _ = server.Close() }
	t.Cleanup(die)
	return die
}

func (q slowQueue) answer(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/pause/") {
		time.Sleep(heldFor)
		w.WriteHeader(http.StatusTeapot)
		return
	}
	q.questions <- r
	select {
	case code := <-q.answers:
		w.WriteHeader(code)
	case <-r.Context().Done():
	}
}

// upsert sends the point 1 with a text, and returns once nginx has asked about it.
func (q slowQueue) upsert(t *testing.T, text string, chunked bool) net.Conn {
	t.Helper()
	connection, err := new(net.Dialer).DialContext(t.Context(), "tcp", q.REST)
	require.NoError(t, err)
	t.Cleanup(func() { _ = connection.Close() })
	body := fmt.Sprintf(`{"points": [{"id": 1, "vector": [1], "payload": {"text": %q}}]}`, text)
	request, err := http.NewRequestWithContext(t.Context(), "PUT", "http://localhost/collections/c/points?wait=true", strings.NewReader(body))
	require.NoError(t, err)
	request.Header = http.Header{"Api-Key": {key}, "Content-Type": {"application/json"}, "X-Request-Id": {"held"}}
	if chunked {
		request.ContentLength = -1
	}
	require.NoError(t, request.Write(connection))
	<-q.questions
	return connection
}

// stored returns the point 1, as its server has it after the end of the upsert.
func (q slowQueue) stored(t *testing.T) resttest.Answer {
	t.Helper()
	patiently.EventuallyTrue(t, "the end of the upsert", func() bool { return strings.Contains(q.accessLog(t), `"id":"held"`) })
	return call(t, http.DefaultClient, "GET", "http://"+q.REST+"/collections/c/points/1", nil)
}

func answerOn(t *testing.T, connection net.Conn) (code int, text string) {
	t.Helper()
	response, err := http.ReadResponse(bufio.NewReader(connection), nil)
	require.NoError(t, err)
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode, string(body)
}

// TestAWriteThatHasWaited: a large body fits into the client's socket, but not into that of nginx, which so cannot see the client leave.
func TestAWriteThatHasWaited(t *testing.T) {
	t.Parallel()
	large := strings.Repeat("0123456789", 30_000)
	for name, body := range map[string]struct {
		text    string
		chunked bool
	}{"small": {"text", false}, "large": {large, false}, "chunked": {large, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			q := startSlowQueue(t)
			require.NoError(t, q.upsert(t, body.text, body.chunked).Close())
			time.Sleep(heldFor)
			q.answers <- http.StatusTeapot
			assert.Equal(t, http.StatusNotFound, q.stored(t).StatusCode, "its client has left")
			assert.Regexp(t, `"id":"held".*"status":499`, q.accessLog(t))
			assert.NotRegexp(t, `"id":"held".*"server_status":"[^"]*200`, q.accessLog(t))

			q = startSlowQueue(t)
			connection := q.upsert(t, body.text, body.chunked)
			time.Sleep(heldFor)
			q.answers <- http.StatusTeapot
			code, text := answerOn(t, connection)
			assert.Equal(t, http.StatusOK, code, text)
			assert.Contains(t, q.stored(t).Text, body.text, "its client has waited")
		})
	}
}

// TestNoBodyIsStoredForAKeyWithoutASuccess: such a key may be wrong, and could fill the volume.
func TestNoBodyIsStoredForAKeyWithoutASuccess(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{10: http.StatusOK, 20_000: http.StatusServiceUnavailable} {
		q := startSlowQueue(t)
		connection := q.upsert(t, strings.Repeat("x", size), false)
		time.Sleep(heldFor)
		q.answers <- http.StatusMisdirectedRequest
		code, text := answerOn(t, connection)
		assert.Equal(t, want, code, text)
	}
}

func TestARefusalOfTheQueue(t *testing.T) {
	t.Parallel()
	q := startSlowQueue(t)
	q.answers <- http.StatusUnauthorized
	assert.True(t, q.refuses(t, aWrite, key))
	question := <-q.questions
	assert.Regexp(t, `^/writes/[0-9a-f]{32}/\d+-\d+-\d+-\d+$`, question.RequestURI)
	assert.Empty(t, question.Header, "shepherd gets no key")

	q.answers <- http.StatusUnauthorized
	assert.True(t, q.refusesCall(t, "/qdrant.Points/Upsert"))
	digest := question.RequestURI[strings.LastIndex(question.RequestURI, "/"):]
	assert.True(t, strings.HasSuffix((<-q.questions).RequestURI, digest), "the same key")

	q.answers <- http.StatusUnauthorized
	assert.True(t, q.refuses(t, aWrite, "another"))
	assert.False(t, strings.HasSuffix((<-q.questions).RequestURI, digest), "another key")
}

func TestSearchesAskOnlyWhileManyRequestsAreInFlight(t *testing.T) {
	t.Parallel()
	q := startSlowQueue(t)
	q.answers <- http.StatusUnauthorized
	assert.False(t, q.refuses(t, aSearch, key))
	assert.False(t, q.refusesCall(t, "/qdrant.Points/Query"))
	assert.Empty(t, q.questions)

	q.hold(t, 12, "PUT /collections/c/index", "Api-Key: "+key)
	patiently.EventuallyTrue(t, "a refused search", func() bool { return q.refuses(t, aSearch, key) })
	assert.Contains(t, (<-q.questions).RequestURI, "/searches/")
}

// TestWhenTheQueueDies: Given writes that it has held; When it dies; Then they get an error and are never sent, and later ones pass.
func TestWhenTheQueueDies(t *testing.T) {
	t.Parallel()
	q := startSlowQueue(t)
	connection := q.upsert(t, "text", false)
	db, err := workload.Connect(q.GRPC, key, nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	upsert := func(ctx context.Context) error {
		point := &qdrant.PointStruct{Id: qdrant.NewIDNum(1), Vectors: qdrant.NewVectors(1)}
		_, err := db.GetPointsClient().Upsert(ctx, &qdrant.UpsertPoints{CollectionName: "c", Points: []*qdrant.PointStruct{point}, Wait: new(true)})
		return err
	}
	failed := make(chan error, 1)
	go func() { failed <- upsert(t.Context()) }()
	<-q.questions
	time.Sleep(heldFor)

	q.die()
	code, text := answerOn(t, connection)
	assert.Equal(t, http.StatusServiceUnavailable, code)
	assert.Contains(t, text, "was not sent")
	assert.Equal(t, codes.Unavailable, status.Code(<-failed))
	assert.Equal(t, http.StatusNotFound, q.stored(t).StatusCode)

	assert.NoError(t, upsert(t.Context()))
	resttest.OK(t, key, "POST", "http://"+q.REST+"/collections/c/points/delete?wait=true", `{"points": [1]}`)
}
