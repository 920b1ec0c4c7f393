package proxy

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/dev/local/profile"
	"github.com/qdrant-shepherd/shepherd/internal/dev/workload"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/manual"
)

// searchLoops continue the programs of the page after their last line. They print the result of each search, and pause for
// PAUSE milliseconds.
var searchLoops = map[string]struct{ last, loop string }{
	"Python over gRPC": {`.points[0].payload["text"])`, `
import time
while True:
    time.sleep(int(os.environ["PAUSE"]) / 1000)
    try:
        print(client.query_points("notes", query=[1.0, 2.0, 3.0]).points[0].payload["text"], flush=True)
    except Exception:
        print("failed", flush=True)`},
	"JavaScript": {`console.log(points[0].payload.text);`, `
for (;;) {
  await new Promise((done) => setTimeout(done, Number(process.env.PAUSE)));
  console.log(await client.query("notes", { query: [1, 2, 3] }).then(() => "hello", () => "failed"));
}`},
	"Qdrant's Go client": {`GetStringValue())`, `
	for pause, _ := time.ParseDuration(os.Getenv("PAUSE") + "ms"); ; {
		time.Sleep(pause)
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		_, err := client.Query(ctx, &qdrant.QueryPoints{CollectionName: "notes"})
		cancel()
		fmt.Println(map[bool]string{true: "hello", false: "failed"}[err == nil])
	}`},
}

// lossyService relays connections, and can drop their packets as a dead node does.
type lossyService struct {
	listener *net.TCPListener
	mu       sync.Mutex
	accepted []*net.TCPConn
	// closed is true once a client or a server has closed a connection.
	closed atomic.Bool
}

func startLossyService(t *testing.T, to string) *lossyService {
	var plain net.ListenConfig
	plain.SetMultipathTCP(false) // such a socket takes no filter
	listening, err := plain.Listen(t.Context(), "tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	listener := listening.(*net.TCPListener)
	t.Cleanup(func() { _ = listener.Close() })
	s := &lossyService{listener: listener}
	go func() {
		for client, err := listener.AcceptTCP(); err == nil; client, err = listener.AcceptTCP() {
			s.mu.Lock()
			s.accepted = append(s.accepted, client)
			s.mu.Unlock()
			go s.relay(t.Context(), client, to)
		}
	}()
	return s
}

// relay closes the client's connection only at the end of the test, as a dead node would not.
func (s *lossyService) relay(ctx context.Context, client net.Conn, to string) {
	server, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { _, _ = client.Close(), server.Close() })
	pass := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from)
		s.closed.Store(true)
	}
	go pass(server, client)
	pass(client, server)
}

func (s *lossyService) connections() []*net.TCPConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accepted
}

// loseProxy drops the packets of all open connections, and those of half of the new ones, by a bit of the client's port.
func (s *lossyService) loseProxy(t *testing.T) {
	const ret = unix.BPF_RET | unix.BPF_K
	filter(t, s.listener,
		unix.SockFilter{Code: unix.BPF_LD | unix.BPF_H | unix.BPF_ABS},
		unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: 2, Jf: 1},
		unix.SockFilter{Code: ret}, unix.SockFilter{Code: ret, K: 1 << 30})
	for _, connection := range s.connections() {
		filter(t, connection, unix.SockFilter{Code: ret})
	}
}

// loseNode drops all packets.
func (s *lossyService) loseNode(t *testing.T) {
	drop := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}
	filter(t, s.listener, drop)
	for _, connection := range s.connections() {
		filter(t, connection, drop)
	}
}

func filter(t *testing.T, socket syscall.Conn, program ...unix.SockFilter) {
	raw, err := socket.SyscallConn()
	require.NoError(t, err)
	require.NoError(t, raw.Control(func(fd uintptr) {
		attached := &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}
		assert.NoError(t, unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, attached))
	}))
}

// searchThrough starts a program of the page after its first search, and returns the results of the next ones.
func (i installation) searchThrough(t *testing.T, heading string, to profile.Addresses, pause string) (*lossyService, *bufio.Scanner) {
	block, replaced := manual.Under(t, connectPage, heading), "6334"
	target := to.GRPC
	if block.Language == "javascript" {
		target, replaced = to.REST, "6333"
	}
	service := startLossyService(t, target)
	_, port, _ := net.SplitHostPort(service.listener.Addr().String())
	ends := searchLoops[heading]
	require.Contains(t, block.Text, ends.last)
	command := interpret(t, block.Language, strings.NewReplacer(replaced, port, ends.last, ends.last+ends.loop).Replace(block.Text))
	ca := filepath.Join(i.Directory, "ca.crt")
	command.Env = append(os.Environ(), "QDRANT_HOST=localhost", "QDRANT_API_KEY="+profile.APIKey, "QDRANT_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca,
		"PAUSE="+pause, "PYTHONUNBUFFERED=1")
	output, input, err := os.Pipe()
	require.NoError(t, err)
	command.Stdout, command.Stderr, command.Cancel = input, os.Stderr, func() error { return nil } // Kill also ends the child of go run
	program, err := childprocess.Start(command, childprocess.Files{})
	require.NoError(t, err)
	t.Cleanup(program.Kill)
	require.NoError(t, input.Close())
	require.NoError(t, output.SetDeadline(time.Now().Add(10*time.Minute)))
	results := bufio.NewScanner(output)
	require.True(t, results.Scan())
	require.Equal(t, "hello", results.Text())
	return service, results
}

func installWithNotes(t *testing.T) installation {
	slowtest.Skip(t)
	i := install(t, "")
	i.writeNote(t)
	return i
}

// TestTheClientsOfThePagePassADeadProxy counts calls of five seconds. Without the page's settings, a client waits for minutes.
func TestTheClientsOfThePagePassADeadProxy(t *testing.T) {
	t.Parallel()
	i := installWithNotes(t)
	for heading := range searchLoops {
		t.Run(heading, func(t *testing.T) {
			service, results := i.searchThrough(t, heading, i.Addresses, "50")
			before := len(service.connections())
			service.loseProxy(t)
			began, failed := time.Now(), 0
			for results.Scan() && (results.Text() != "hello" || len(service.connections()) == before) {
				if results.Text() != "hello" {
					failed++
				}
				require.Less(t, failed, 20, "each new connection has an even chance")
			}
			require.Equal(t, "hello", results.Text(), results.Err())
			t.Logf("it searches again after %s and %d failed calls", time.Since(began).Round(time.Millisecond), failed)
		})
	}
}

// TestIdleClientsOfThePageKeepTheirConnections: a server of gRPC can close a connection for too many pings.
func TestIdleClientsOfThePageKeepTheirConnections(t *testing.T) {
	t.Parallel()
	i := installWithNotes(t)
	for heading := range searchLoops {
		for name, to := range map[string]profile.Addresses{"nginx": i.Addresses, "the server": i.server} {
			t.Run(heading+" at "+name, func(t *testing.T) {
				t.Parallel()
				service, results := i.searchThrough(t, heading, to, "45000")
				require.True(t, results.Scan())
				assert.Equal(t, "hello", results.Text())
				if heading != "JavaScript" { // it closes idle connections itself
					assert.False(t, service.closed.Load())
				}
			})
		}
	}
}

// TestSnapshotsPassALostFirstPod: on a connection that was open before, the request would wait for an hour.
func TestSnapshotsPassALostFirstPod(t *testing.T) {
	t.Parallel()
	server := qdrantprocess.Start(t, 1, qdrantprocess.Options{Single: true, APIKey: key}).Servers[0]
	resttest.OK(t, key, "PUT", server.URL()+"/collections/c", "{}")
	direct := profile.AddressesOf(server)
	rest, grpc := startLossyService(t, direct.REST), startLossyService(t, direct.GRPC)
	firstPod := profile.Addresses{REST: rest.listener.Addr().String(), GRPC: grpc.listener.Addr().String()}
	objects := chart.Render(t, "proxy: {enabled: true, spreadRequests: true}")
	n := startRendered(t, t.TempDir(), objects, firstPod, direct)
	db, err := workload.Connect(n.GRPC, key, nil)
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	client := &http.Client{Transport: &http.Transport{}} // one connection, and so one worker of nginx
	t.Cleanup(client.CloseIdleConnections)
	list := func() {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		answer, err := resttest.Send(ctx, client, key, http.MethodGet, "http://"+n.REST+"/collections/c/snapshots", nil)
		require.NoError(t, err)
		assert.Equal(t, http.StatusOK, answer.StatusCode)
		_, err = db.ListSnapshots(ctx, "c")
		require.NoError(t, err)
	}
	list()
	require.NotEmpty(t, rest.connections())
	require.NotEmpty(t, grpc.connections())
	rest.loseNode(t)
	grpc.loseNode(t)
	list()
}
