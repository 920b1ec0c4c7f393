package proxyqueue

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
)

// The answers to nginx.
const (
	// goOn is an error to nginx, so that it can look at the time before it goes on. Its own clock also counts a freeze of this process.
	goOn = http.StatusTeapot
	// goOnUnproven tells nginx to store no body, because the key may be wrong.
	goOnUnproven = http.StatusMisdirectedRequest
	// refuse is one of the two refusals that auth_request knows.
	refuse = http.StatusUnauthorized
)

const (
	// bytesOfRequest is the memory that a waiting request takes, with its socket and room for the garbage collector.
	bytesOfRequest = 32 << 10
	// lastPacket is for how long the end of a connection may follow the last byte of a body.
	lastPacket = 50 * time.Millisecond
)

// Kinds of requests each have a queue.
var Kinds = []string{"writes", "searches"}

// Server holds its answer to nginx until a request may be sent.
type Server struct {
	// decided is called for each request that is admitted or refused.
	decided func(kind string, waited time.Duration, admitted bool)
	memory  int64

	mutex   sync.Mutex
	queues  map[string]*queue
	waiting map[string]chan decision
}

// NewServer returns one that holds no more requests than fit into some bytes of memory, or any number for 0.
func NewServer(memory int64, decided func(kind string, waited time.Duration, admitted bool)) *Server {
	s := &Server{decided: decided, memory: memory, queues: map[string]*queue{}, waiting: map[string]chan decision{}}
	for _, kind := range Kinds {
		s.queues[kind] = newQueue(kind)
	}
	return s
}

// Serve answers nginx until the context ends.
func (s *Server) Serve(ctx context.Context, address string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("listening for the questions of nginx: %w", err)
	}
	server := &http.Server{Handler: s.routes()}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	go func() {
		for ticks := time.Tick(tick); ctx.Err() == nil; <-ticks {
			s.tell((*queue).advance)
		}
	}()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving the queue: %w", err)
	}
	return ctx.Err()
}

// End takes the end of any request from the access log, with nginx' own id and the size of the request.
func (s *Server) End(id string, outcome Outcome, bytes int) {
	s.tell(func(q *queue) []decision { return q.end(id, outcome, bytes) })
}

// tell gives all queues an event.
func (s *Server) tell(event func(*queue) []decision) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, q := range s.queues {
		s.deliver(event(q))
	}
}

func (s *Server) deliver(decisions []decision) {
	for _, d := range decisions {
		s.waiting[d.id] <- d
	}
}

// routes are those that nginx calls. A key is a short digest.
func (s *Server) routes() http.Handler {
	routes := http.NewServeMux()
	for _, kind := range Kinds {
		routes.HandleFunc("GET /"+kind+"/{id}/{key}", func(w http.ResponseWriter, r *http.Request) {
			answer(w, s.await(r.Context(), kind, r.PathValue("id"), r.PathValue("key")))
		})
	}
	// nginx calls this once it has read a large body, and sees meanwhile whether the client has left.
	routes.HandleFunc("/pause/{id}", func(w http.ResponseWriter, r *http.Request) {
		answer(w, decision{admitted: wait.Sleep(r.Context(), lastPacket) == nil, proven: true})
	})
	return routes
}

func answer(w http.ResponseWriter, d decision) {
	w.Header().Set("Content-Length", "0") // or nginx closes the connection
	switch {
	case !d.admitted:
		w.WriteHeader(refuse)
	case d.proven:
		w.WriteHeader(goOn)
	default:
		w.WriteHeader(goOnUnproven)
	}
}

func (s *Server) await(ctx context.Context, kind, id, key string) (d decision) {
	began, decided := time.Now(), s.enter(kind, id, key)
	select {
	case d = <-decided:
		s.decided(kind, time.Since(began), d.admitted)
	case <-ctx.Done():
		s.End(id, Unsent, 0)
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	delete(s.waiting, id)
	return d
}

func (s *Server) enter(kind, id, key string) <-chan decision {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	decided := make(chan decision, 1)
	if s.memory > 0 && int64(len(s.waiting))*bytesOfRequest >= s.memory {
		decided <- decision{}
		return decided
	}
	s.waiting[id] = decided
	s.deliver(s.queues[kind].arrive(id, key))
	return decided
}
