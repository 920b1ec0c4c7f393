package tokens

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// formatKey in the metadata of protocol.TokenCollection has the version of its format: a point for each token that is not
// revoked, whose id is in the payload too, beside the token's name.
const (
	formatKey     = "shepherd-tokens"
	formatVersion = "v1"
)

// ids is protocol.TokenCollection, as it was read.
type ids struct {
	peer *clusterapi.Client
	// names has the token's name for each id.
	names map[string]string
}

// ownCollection returns the configuration of the collection; nil if there is none.
func ownCollection(ctx context.Context, peer *clusterapi.Client) (clusterapi.Object, error) {
	names, err := peer.Collections(ctx)
	if !slices.Contains(names, protocol.TokenCollection) {
		return nil, err
	}
	d, err := peer.Definition(ctx, protocol.TokenCollection)
	if err == nil && d.Config.Child("metadata")[formatKey] != formatVersion {
		return nil, fmt.Errorf("collection %s is not of this shepherd; copy its points elsewhere, and delete it", protocol.TokenCollection)
	}
	return d.Config, err
}

// openIDs creates the collection if it is missing, and reads it.
func openIDs(ctx context.Context, peer *clusterapi.Client, replicas int) (ids, error) {
	config, err := ownCollection(ctx, peer)
	switch {
	case err != nil:
	case config == nil:
		err = peer.CreateCollection(ctx, protocol.TokenCollection, clusterapi.Object{
			"vectors": clusterapi.Object{}, "shard_number": 1, "replication_factor": replicas, "write_consistency_factor": 1,
			"strict_mode_config": clusterapi.Object{"enabled": false}, "metadata": clusterapi.Object{formatKey: formatVersion},
		})
	case config.Child("params")["replication_factor"] != json.Number(strconv.Itoa(replicas)):
		err = peer.UpdateCollection(ctx, protocol.TokenCollection, clusterapi.Object{"params": clusterapi.Object{"replication_factor": replicas}})
	}
	if err != nil {
		return ids{}, err
	}
	all := ids{peer, map[string]string{}}
	for request := (clusterapi.ScrollRequest{Limit: 1000, WithPayload: true}); ; {
		page, err := peer.Scroll(ctx, protocol.TokenCollection, request)
		for _, point := range page.Points {
			var name string
			_ = json.Unmarshal(point.Payload["name"], &name) // an id without a name is revoked
			all.names[point.ID.UUID] = name
		}
		if request.Offset = page.Next; page.Next == nil {
			return all, err
		}
	}
}

// superseded reports whether a token has another id by now. Then either its Secret or the collection was put back to an
// earlier state, and neither id can be trusted.
func (s ids) superseded(id, name string) bool {
	return s.names[id] != name && slices.Contains(slices.Collect(maps.Values(s.names)), name)
}

func (s ids) add(ctx context.Context, id, name string) error {
	if s.names[id] == name {
		return nil
	}
	return s.peer.Upsert(ctx, protocol.TokenCollection, clusterapi.Object{"id": id, "vector": clusterapi.Object{}, "payload": clusterapi.Object{"id": id, "name": name}})
}

// revoke deletes the ids that match.
func (s ids) revoke(ctx context.Context, log *slog.Logger, matches func(id, name string) bool) error {
	for id, name := range s.names {
		if id == "" || !matches(id, name) {
			continue
		}
		if err := s.peer.DeletePoints(ctx, protocol.TokenCollection, nil, []clusterapi.PointID{{UUID: id}}); err != nil {
			return err
		}
		delete(s.names, id)
		log.InfoContext(ctx, "revoked a token", "token", name)
	}
	return nil
}
