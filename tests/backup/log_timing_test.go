package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/ports"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/slowtest"
)

// timedWrite happens just before a run sends a request that matches a pattern.
type timedWrite struct {
	before string
	write  func()
}

type tappedConn struct {
	net.Conn
	tap func(request []byte)
}

func (c tappedConn) Write(data []byte) (int, error) {
	c.tap(data)
	return c.Conn.Write(data)
}

// backUpAmid takes a backup during which some writes happen, in their order.
func (f folder) backUpAmid(t *testing.T, s servers, writes ...timedWrite) string {
	t.Helper()
	var mu sync.Mutex
	tap := func(request []byte) {
		mu.Lock()
		defer mu.Unlock()
		if len(writes) > 0 && regexp.MustCompile(writes[0].before).Match(request) {
			writes[0].write()
			writes = writes[1:]
		}
	}
	dial := f.dial
	f.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		return tappedConn{conn, tap}, err
	}
	said := f.works(t, "backup", s.flag)
	require.Empty(t, writes)
	return said
}

func idsBelow(end int) string {
	var ids []int
	for id := range end {
		ids = append(ids, id)
	}
	text, _ := json.Marshal(ids) // they are numbers
	return string(text)
}

func TestALogBeginsUnderTagsAndEdits(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	store, source := startStore(t), startServers(t, 1, qdrantprocess.Options{})
	for name, deleted := range map[string]int{"that succeed": 199, "that fail halfway": 5} {
		t.Run(name, func(t *testing.T) {
			f, s := withLog(t, store, source)
			defer s.empty(t)
			s.createSealed(t, 1, 1)
			tagAndEdit := func(tag string) func() {
				return func() {
					s.Call(t, "POST", "/collections/words/points/delete", fmt.Sprintf(`{"points": [%d]}`, deleted))
					s.Call(t, "POST", "/collections/words/points/payload", fmt.Sprintf(`{"points": %s, "payload": {%q: true}}`, idsBelow(100), tag))
					s.busy().Upsert(t, "words", 0, 10, 16)
				}
			}
			said := f.backUpAmid(t, s, timedWrite{"/partial/create", tagAndEdit("before")}, timedWrite{":" + ports.WAL, tagAndEdit("after")})
			assert.NotContains(t, said, "has no log")
			f.requireRestores(t, s, "words")
			tagAndEdit("later")()
			f.continues(t, s)
			f.requireRestores(t, s, "words")
		})
	}
}

func TestALogThatEndsBetweenADeleteAndItsRewrite(t *testing.T) {
	slowtest.Skip(t)
	t.Parallel()
	f, s := withLog(t, startStore(t), startServers(t, 1, qdrantprocess.Options{}))
	s.createSealed(t, 1, 1)
	f.works(t, "backup", s.flag)
	f.backUpAmid(t, s,
		timedWrite{":" + ports.WAL, func() {
			s.Call(t, "POST", "/collections/words/points/delete?wait=true", `{"points": `+idsBelow(150)+`}`)
		}},
		timedWrite{"/points/scroll", func() { s.busy().Upsert(t, "words", 0, 150, 16) }})
	f.works(t, "restore", s.flag, "--as=copy")
	assert.Equal(t, 50, s.count(t, "copy"))
}
