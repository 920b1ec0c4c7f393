package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// migratedPair is a collection of the source and its copy in the other cluster.
type migratedPair struct {
	pair
	m      *migration
	record migrationRecord
	// ofAnotherSource is set if the collection at the destination has the record of another migration.
	ofAnotherSource bool
	peers           peerMatch
}

// openPair reads both sides, and changes nothing.
func (m *migration) openPair(ctx context.Context, name string) (*migratedPair, error) {
	if err := m.checkNames(name); err != nil {
		return nil, err
	}
	from, err := openOrigin(ctx, m.s, m.source, name, "")
	if err != nil {
		return nil, fmt.Errorf("at the source: %w", err)
	}
	if datatype := from.lossyDatatype(); datatype != "" {
		return nil, fmt.Errorf("collection %s has the datatype %s, so its copy would never be equal: "+
			"move it with shepherd backup and restore, and name only the other collections", name, datatype)
	}
	peers, err := peersOf(ctx, m.source, name)
	if err != nil {
		return nil, err
	}
	from.pageSize, from.rounding = m.pageSize, m.rounding
	p := &migratedPair{
		m: m, s: m.s, files: m.files, from: from, to: destination{s: m.s, db: m.destination, name: name},
		record: migrationRecord{Address: m.s.connection.Target, Peers: peers, Collection: name},
		plan:   collectionPlan{Collection: name, State: newCopy, Points: int64(from.info.Points)},
	}
	if slices.Contains(m.destinationCollections, name) {
		if err := p.readCopy(ctx); err != nil {
			return nil, err
		}
		if err := p.comparePeers(ctx); err != nil {
			return nil, err
		}
		return p, p.considerAdoption(ctx)
	}
	from.noteUnknown(m.s, "collection "+name)
	p.planSchema()
	return p, nil
}

// checkNames refuses a name that is a collection on one side and an alias on the other.
func (m *migration) checkNames(collection string) error {
	if m.destinationAliases[collection] != "" {
		return fmt.Errorf("collection %s is an alias at the destination: delete that alias, or name only other collections", collection)
	}
	for _, alias := range aliasesOf(collection, m.sourceAliases) {
		if slices.Contains(m.destinationCollections, alias) {
			return fmt.Errorf("alias %s is a collection at the destination: delete that collection, or set --no-aliases", alias)
		}
	}
	return nil
}

// peersOf returns the ids of the peers behind a collection, or none if the key may not see them.
func peersOf(ctx context.Context, db *vector.DB, collection string) ([]string, error) {
	cluster, err := db.Raw().GetCollectionClusterInfo(ctx, collection)
	if errors.Is(err, vector.ErrUnauthorized) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the peers of collection %s: %w", collection, err)
	}
	peers := []string{fmt.Sprint(cluster.GetPeerId())}
	for _, shard := range cluster.GetRemoteShards() {
		peers = append(peers, fmt.Sprint(shard.GetPeerId()))
	}
	slices.Sort(peers)
	return slices.Compact(peers), nil
}

// readCopy reads the state and the schema of the collection at the destination.
func (p *migratedPair) readCopy(ctx context.Context) error {
	if err := p.openCopy(ctx, "delete it there, or name only other collections"); err != nil {
		return err
	}
	stored, err := metadata.Read[migrationRecord](p.to.info.Raw, metadata.Migration)
	if err != nil {
		return fmt.Errorf("collection %s at the destination: %w", p.to.name, err)
	}
	p.plan.State = p.m.stateOf(stored, p.record)
	p.ofAnotherSource = p.plan.State == foreignCollection && stored != nil
	p.plan.KnownByPeerID = p.plan.State != foreignCollection && stored.Address != p.record.Address
	if p.ofAnotherSource && stored.Address != p.record.Address {
		p.plan.RecordedAddress = stored.Address
	}
	p.planSchema()
	return nil
}

func (p *migratedPair) missingAliases() []string {
	name := p.plan.Collection
	return slices.DeleteFunc(aliasesOf(name, p.m.sourceAliases), func(alias string) bool { return p.m.destinationAliases[alias] == name })
}

func (p *migratedPair) planSchema() {
	var lacks []string
	for _, index := range p.missingIndexes() {
		lacks = append(lacks, "the payload index "+index.GetFieldName())
	}
	for _, key := range p.missingKeys() {
		lacks = append(lacks, fmt.Sprint("the shard key ", key))
	}
	for _, alias := range p.missingAliases() {
		text := "the alias " + alias
		if other := p.m.destinationAliases[alias]; other != "" {
			text += " (it points to " + other + ")"
			p.plan.movesAlias = true
		}
		lacks = append(lacks, text)
	}
	p.plan.Lacks = lacks
}

// create leaves the payload indexes and shard keys to completeSchema, which a later run can repeat.
func (p *migratedPair) create(ctx context.Context) error {
	record, err := metadata.Encode(p.record)
	if err != nil {
		return err
	}
	request := withoutDefaults(p.from.Collection.request, p.m.defaults)
	request.ShardNumber = nil
	request.ReplicationFactor = nil
	request.WriteConsistencyFactor = nil
	proto.Merge(request, &qdrant.CreateCollection{Metadata: map[string]*qdrant.Value{metadata.Migration: record}})
	bare := definition{Collection: message[qdrant.CreateCollection]{request}, FanOut: p.from.FanOut, serverQuantization: !p.m.keepSettings}
	bare.setShards(p.m.shards, p.m.replicas, 0)
	if err := bare.create(ctx, p.to.db, p.to.name); err != nil {
		return err
	}
	if err := p.readCopy(ctx); err != nil {
		return err
	}
	if p.plan.State != unfinishedCopy {
		return errors.New("another client has created it meanwhile")
	}
	params := p.to.info.Raw.GetConfig().GetParams()
	p.m.s.note("created collection %s with the shard number %d and the replication factor %d", p.to.name, params.GetShardNumber(), params.GetReplicationFactor())
	return nil
}

// setAliases comes after the points, so that no alias leads to a partial copy. It is the last part of the schema.
func (p *migratedPair) setAliases(ctx context.Context) error {
	for _, alias := range p.missingAliases() {
		if err := p.to.db.Alias(ctx, alias, p.to.name); err != nil {
			return err
		}
		p.m.destinationAliases[alias] = p.to.name
	}
	p.plan.Lacks = nil
	return nil
}

func (p *migratedPair) finish(ctx context.Context) error {
	if err := p.setAliases(ctx); err != nil {
		return err
	}
	if err := p.checkRecord(ctx); err != nil {
		return err
	}
	p.plan.Settings = append(changedIndexes(p.from.definition, p.to.info.Raw), p.plan.Settings...)
	p.record.Finished = true
	p.plan.State = finishedCopy
	return metadata.Write(ctx, p.to.db.Raw(), p.to.name, metadata.Migration, p.record)
}
