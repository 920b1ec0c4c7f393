package standby

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// This file decides what the definition of a copy is, and which requests lead to it.

type (
	object  = clusterapi.Object
	details = clusterapi.CollectionDetails
)

// mayDefine returns an error while a collection of the primary is not in a state that can be copied.
func mayDefine(name string, primary observation) error {
	if !primary.has(name) {
		return errRedefined
	}
	onPrimary := primary.collections[name]
	if len(onPrimary.Resharding) > 0 || marks.Has(onPrimary.Config, marks.Restore) {
		return errors.New("waiting for the end of its restore or resharding on the primary")
	}
	return nil
}

// creation says how the standby gets a copy of a collection.
type creation int

const (
	keepCopy creation = iota
	createCopy
	// replaceCopy deletes the standby's collection first.
	replaceCopy
)

// planCreation returns a halt if the standby has a collection of that name that is not a copy of the primary's.
func planCreation(name string, standby, primary observation) (creation, error) {
	if !standby.has(name) {
		return createCopy, nil
	}
	why := conflict(standby.config(name), primary.config(name))
	if why == nil {
		return keepCopy, nil
	}
	if deletesCopy(name, standby, primary) {
		return replaceCopy, nil
	}
	return keepCopy, why
}

// mayPlaceShards returns an error unless the server would spread new shards over all peers, and over none that is away.
func mayPlaceShards(standby observation, leastPeers int) error {
	if want := max(standby.Size, leastPeers); len(standby.Peers) < want {
		return fmt.Errorf("new shards wait for all peers of the standby, and %d of %d answer", len(standby.Peers), want)
	}
	return nil
}

// copyConfig returns the configuration for the copy of a collection on so many peers. The primary's collection has marks of its
// own if an earlier release of vector has copied it from a standby, and they would pass for those of this follower.
func copyConfig(onPrimary object, peers int) object {
	return collectionconfig.ForPeers(marks.Unfollow(onPrimary), peers)
}

func markFor(onPrimary object) marks.Followed {
	threads := collectionconfig.Threads(marks.Unfollow(onPrimary))
	return marks.Followed{UUID: collectionconfig.UUID(onPrimary), Threads: threads}
}

// creationRequest returns the request that creates a copy with its mark.
func creationRequest(onPrimary object, peers int) object {
	config := copyConfig(onPrimary, peers)
	metadata := object{marks.Follow: encode(markFor(onPrimary))}
	maps.Copy(metadata, collectionconfig.Metadata(config))
	return collectionconfig.WithMetadata(collectionconfig.Creation(config), metadata)
}

// harmlessUpdate returns the update that gives a copy the primary's metadata and strict mode, or nil if its mark says that
// it has them. The limits on writes go into the mark, also those that the copy has from the defaults of its servers.
func harmlessUpdate(onStandby, onPrimary object, peers int) object {
	want := copyConfig(onPrimary, peers)
	mark, _ := marks.FollowedOf(onStandby)
	before := encode(mark)
	mark.Threads = markFor(onPrimary).Threads
	mark.Limits = collectionconfig.WriteLimits(marks.Unfollow(onStandby), want)
	harmless, _ := collectionconfig.Split(want)
	mark.Settings = marks.Digest(harmless)
	if encode(mark) == before {
		return nil
	}
	metadata := object{}
	for key := range collectionconfig.Metadata(onStandby) {
		if !marks.OfFollower(key) {
			metadata[key] = nil
		}
	}
	maps.Copy(metadata, collectionconfig.Metadata(want))
	metadata[marks.Follow] = encode(mark)
	update, _ := collectionconfig.Split(collectionconfig.Update(onStandby, want))
	return collectionconfig.WithMetadata(collectionconfig.WithLimits(update, collectionconfig.Lifted(mark.Limits)), metadata)
}

// settingsUpdate returns the update that gives a copy the primary's other settings, or nil if its mark says that it has them.
// Its optimizers stay off while a shard has a partial record, which knows the replicas by their segments.
func settingsUpdate(onStandby, onPrimary object, peers int, partial bool) object {
	want := copyConfig(onPrimary, peers)
	switch {
	case partial:
		want = collectionconfig.WithThreads(want, 0)
	case collectionconfig.Threads(want) == nil:
		want = collectionconfig.WithThreads(want, "auto") // an update ignores null
	}
	mark, _ := marks.FollowedOf(onStandby)
	_, settings := collectionconfig.Split(want)
	if mark.Optimizers == marks.Digest(settings) {
		return nil
	}
	mark.Optimizers = marks.Digest(settings)
	_, update := collectionconfig.Split(collectionconfig.Update(onStandby, want))
	return collectionconfig.WithMetadata(update, object{marks.Follow: encode(mark)})
}

// droppedSettings returns a sentence for each setting of the primary that a copy lacks, or has with another value.
func droppedSettings(onStandby clusterapi.Definition, onPrimary, indexes object) []string {
	// A copy has its own numbers of replicas, so both sides are compared as if they had one.
	have, want := copyConfig(onStandby.Config, 1), copyConfig(onPrimary, 1)
	return slices.Concat(
		collectionconfig.Mismatches("", want, have),
		collectionconfig.Mismatches("index ", indexes, onStandby.Indexes),
	)
}

// withoutMarks returns the metadata of an update that removes the mark and the records.
func withoutMarks(config object) object {
	metadata := object{}
	for key := range collectionconfig.Metadata(config) {
		if marks.OfFollower(key) {
			metadata[key] = nil
		}
	}
	return metadata
}

// differing returns the names of the indexes or vectors that one side has, and the other lacks or has otherwise.
func differing[T any](one, other map[string]T) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(one)) {
		if encode(one[name]) != encode(other[name]) {
			names = append(names, name)
		}
	}
	return names
}

// compatible reports whether a shard of a collection still fits a copy that was defined earlier.
func compatible(before, now details, id clusterapi.ShardID) bool {
	sameCollection := collectionconfig.UUID(before.Config) == collectionconfig.UUID(now.Config)
	sameLayout := collectionconfig.SameShape(before.Config, now.Config) && len(now.Resharding) == 0
	sameVectors := collectionconfig.SameVectors(before.Config, now.Config)
	keys := keysOf(now)
	lostItsKey := slices.ContainsFunc(keysOf(before), func(k shardKey) bool { return k.has(id) && !slices.Contains(keys, k) })
	samePoints := sameVectors && collectionconfig.HidesUnindexed(before.Config) == collectionconfig.HidesUnindexed(now.Config)
	return sameCollection && sameLayout && samePoints && !lostItsKey
}
