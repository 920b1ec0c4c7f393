package wal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// logs are the WALs on a data volume, for a caller that asks every second.
type logs struct {
	storage string
	// process tells the revisions of this process from those of an earlier one.
	process string

	mu       sync.Mutex
	revision uint64
	replicas map[clusterapi.ShardName]*replicaLog
}

// replicaLog is what is remembered of one WAL.
type replicaLog struct {
	// end is nil if the WAL is gone or cannot be read, and revision is when that has last changed.
	end      *place
	revision uint64
	// openFile is the path of the file in which it ends.
	openFile string
	// recent are the last places that callers were told, the latest last.
	recent []place
}

const (
	recentPlaces = 16
	// mostGone is how many deleted replicas are remembered. Beyond that, callers get the whole list again.
	mostGone = 1000
)

func newLogs(storage string) *logs {
	return &logs{storage: storage, process: rand.Text(), replicas: map[clusterapi.ShardName]*replicaLog{}}
}

func (r *replicaLog) remember(p place) {
	if !slices.Contains(r.recent, p) {
		r.recent = append(r.recent[max(0, len(r.recent)+1-recentPlaces):], p)
	}
}

// ends reads the ends of all WALs, and returns those that have changed since a revision.
func (l *logs) ends(since string) (clusterapi.LogEnds, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	present, err := l.list()
	if err != nil {
		return clusterapi.LogEnds{}, err
	}
	if len(l.replicas) > len(present)+mostGone {
		l.process = rand.Text()
		clear(l.replicas)
	}
	for _, name := range present {
		if l.replicas[name] == nil {
			l.replicas[name] = &replicaLog{}
		}
	}
	number, known := strings.CutPrefix(since, l.process)
	told, _ := strconv.ParseUint(number, 10, 64) // any other text gets all
	l.revision++
	ends := clusterapi.LogEnds{Revision: fmt.Sprint(l.process, l.revision), All: !known}
	for name, r := range l.replicas {
		l.advance(name, r)
		if known && r.revision <= told || !known && r.end == nil {
			continue
		}
		end := clusterapi.LogEnd{Collection: name.Collection, Shard: name.Shard}
		if r.end != nil {
			end.End = &r.end.Position
		}
		ends.Replicas = append(ends.Replicas, end)
	}
	return ends, nil
}

// list returns the replicas that have a directory.
func (l *logs) list() (replicas []clusterapi.ShardName, _ error) {
	collections, err := os.ReadDir(filepath.Join(l.storage, "collections"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, collection := range collections {
		if !collection.IsDir() {
			continue
		}
		shards, _ := os.ReadDir(filepath.Join(l.storage, "collections", collection.Name())) // it may be gone by now
		for _, shard := range shards {
			if id, err := strconv.ParseUint(shard.Name(), 10, 32); err == nil {
				replicas = append(replicas, clusterapi.ShardName{Collection: collection.Name(), Shard: clusterapi.ShardID(id)})
			}
		}
	}
	return replicas, err
}

// advance brings the end of a WAL up to date.
func (l *logs) advance(name clusterapi.ShardName, r *replicaLog) {
	before := r.end
	if before != nil && stillEndsAt(r.openFile, *before) {
		return
	}
	r.end = nil
	if tail, err := l.open(name, before, func(directory fs.FS) (*Tail, error) { return Open(directory, nil) }); err == nil {
		tail.Close()
		r.end = &tail.end
		r.openFile = filepath.Join(l.storage, filepath.Join(pathOf(name)...), tail.files[len(tail.files)-1].name)
		r.remember(tail.end)
	}
	if (before == nil) != (r.end == nil) || before != nil && *before != *r.end {
		r.revision = l.revision
	}
}

// stillEndsAt is all that an idle replica costs. It may follow a link, because it tells nothing of what it reads.
func stillEndsAt(path string, end place) bool {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	var around [crcSize + lengthSize]byte
	_, err = f.ReadAt(around[:], end.offset-crcSize)
	return err == nil && binary.LittleEndian.Uint32(around[:]) == end.CRC && binary.LittleEndian.Uint64(around[crcSize:]) == 0
}

func pathOf(name clusterapi.ShardName) []string {
	return []string{"collections", name.Collection, fmt.Sprint(name.Shard), "wal"}
}

// open returns the tail after a known place, or else what a function finds.
func (l *logs) open(name clusterapi.ShardName, known *place, find func(fs.FS) (*Tail, error)) (*Tail, error) {
	directory, err := descend(l.storage, pathOf(name)...)
	if err != nil {
		return nil, err
	}
	defer func() { _ = directory.Close() }()
	if known != nil {
		if tail := resume(withoutLinks{directory}, *known); tail != nil {
			return tail, nil
		}
	}
	return find(withoutLinks{directory})
}

// ids calls a function with each page of a range.
func (l *logs) ids(r clusterapi.LogRange, send func(clusterapi.LogPage) error) error {
	name := clusterapi.ShardName{Collection: r.Collection, Shard: r.Shard}
	var known *place
	l.with(name, func(replica *replicaLog) {
		if i := slices.IndexFunc(replica.recent, func(p place) bool { return r.After != nil && p.Position == *r.After }); i >= 0 {
			known = new(replica.recent[i])
		}
	})
	tail, err := l.open(name, known, func(directory fs.FS) (_ *Tail, err error) {
		if r.After == nil {
			if r.After, err = recoveredAt(directory); err != nil {
				return nil, err
			}
		}
		return Open(directory, r.After)
	})
	if err != nil {
		return err
	}
	defer tail.Close()
	end, err := tail.eachPage(r.Skip, r.Until, send)
	if err == nil && end.offset > 0 {
		l.with(name, func(replica *replicaLog) { replica.remember(end) })
	}
	return err
}

func (l *logs) with(name clusterapi.ShardName, do func(*replicaLog)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if replica := l.replicas[name]; replica != nil {
		do(replica)
	}
}
