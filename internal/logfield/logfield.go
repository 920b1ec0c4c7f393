// Package logfield has the fields by which shepherd's logs can be filtered. docs/monitoring.md lists them.
package logfield

import (
	"fmt"
	"log/slog"
	"regexp"
	"strings"
)

// Error is the field of what has failed.
func Error(err error) slog.Attr { return slog.String("error", err.Error()) }

// Collection is the field of a collection.
func Collection(name string) slog.Attr { return slog.String("collection", name) }

// Peer is the field of a peer's id.
func Peer(id fmt.Stringer) slog.Attr { return slog.String("peer", id.String()) }

// Shard is the field of a shard, such as docs/0, with that of its collection.
func Shard(name string) slog.Attr {
	collection, _, _ := strings.Cut(name, "/")
	return slog.Group("", Collection(collection), slog.String("shard", name))
}

// ShardOf is Shard for a collection and an id.
func ShardOf[ID ~uint32](collection string, id ID) slog.Attr {
	return Shard(fmt.Sprintf("%s/%d", collection, id))
}

var (
	namedPeer       = regexp.MustCompile(`\bpeer (\d+)\b`)
	namedShard      = regexp.MustCompile(`(?:^| )([^\s/:]+/\d+)(?:[\s,:;]|$)`)
	namedCollection = regexp.MustCompile(`(?:^collections\.|^waiting: collections\.|^collection )([^\s/:]+):`)
)

// In returns the fields of the one peer, shard or collection that a sentence names. It is for notes and Events, whose texts are
// written for people long before they are logged. A sentence about several of a kind gets no field for them.
func In(sentence string) slog.Attr {
	var fields []any
	if shard, found := only(namedShard, sentence); found {
		fields = append(fields, Shard(shard))
	} else if collection, found := only(namedCollection, sentence); found {
		fields = append(fields, Collection(collection))
	}
	if peer, found := only(namedPeer, sentence); found {
		fields = append(fields, slog.String("peer", peer))
	}
	return slog.Group("", fields...)
}

func only(pattern *regexp.Regexp, sentence string) (name string, found bool) {
	for _, match := range pattern.FindAllStringSubmatch(sentence, -1) {
		if found && match[1] != name {
			return "", false
		}
		name, found = match[1], true
	}
	return name, found
}
