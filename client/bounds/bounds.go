// Package bounds finds the values that Qdrant 1.21 commits to its consensus, although no server can apply them or start with
// them. One such request stops all servers of a cluster. The proxy, the Go client and shepherd refuse them by this one rule.
//
// A bound is no advice: it admits every value that works with the production profile.
package bounds

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"

	"github.com/qdrant/go-client/qdrant"
)

const (
	// MaxNameBytes is the length of a directory's name on Linux. Qdrant counts characters instead.
	MaxNameBytes = 255
	// MaxLogMB bounds a file of a shard's log. The server takes no write unless twice as much is free, and ext4 has no file
	// of 16 TiB.
	MaxLogMB = 256 << 10
	// MaxSegments bounds those of a shard, and those of its log. Each takes a memory map, and this is the common
	// vm.max_map_count.
	MaxSegments = 65_530
	// MaxNesting of the metadata, with its own object, is the deepest that the server can read back from an entry.
	MaxNesting = 123
)

// CheckName checks the name of a new collection.
func CheckName(name string) error {
	if len(name) > MaxNameBytes {
		return fmt.Errorf("collection_name: has %d bytes in UTF-8; choose a name of at most %d bytes", len(name), MaxNameBytes)
	}
	return nil
}

// Collection has the bounded settings under their names in REST. A creation, an update and the configuration of an existing
// collection all decode into it.
type Collection struct {
	WAL        WAL        `json:"wal_config"`
	Optimizers Optimizers `json:"optimizers_config"`
	// Optimizer is the server's other name for Optimizers.
	Optimizer Optimizers `json:"optimizer_config"`
	Metadata  Nesting    `json:"metadata"`
}

// WAL has the settings of a shard's log.
type WAL struct {
	CapacityMB    uint64  `json:"wal_capacity_mb"`
	SegmentsAhead uint64  `json:"wal_segments_ahead"`
	RetainClosed  *uint64 `json:"wal_retain_closed"`
}

// Optimizers has the number of segments that a new shard gets.
type Optimizers struct {
	Segments uint64 `json:"default_segment_number"`
}

// Check returns an error that names a field and its bounds.
func (c Collection) Check() error {
	segments := max(c.Optimizers.Segments, c.Optimizer.Segments)
	switch {
	case c.WAL.CapacityMB > MaxLogMB:
		return fmt.Errorf("wal_config.wal_capacity_mb: is %d; set 1 to %d, in MiB", c.WAL.CapacityMB, MaxLogMB)
	case c.WAL.SegmentsAhead > MaxSegments:
		return fmt.Errorf("wal_config.wal_segments_ahead: is %d; set 0 to %d", c.WAL.SegmentsAhead, MaxSegments)
	case c.WAL.RetainClosed != nil && *c.WAL.RetainClosed == 0:
		return errors.New("wal_config.wal_retain_closed: is 0; set at least 1")
	case segments > MaxSegments:
		return fmt.Errorf("optimizers_config.default_segment_number: is %d; set 0 to %d", segments, MaxSegments)
	case c.Metadata > MaxNesting:
		return fmt.Errorf("metadata: is nested too deeply; use at most %d levels", MaxNesting)
	}
	return nil
}

// CheckJSON checks the body of a creation or an update over REST. It refuses what it cannot read, because the server also takes
// an array in place of an object.
func CheckJSON(body []byte) error {
	var c Collection
	err := json.Unmarshal(body, &c, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if wrong, is := errors.AsType[*json.SemanticError](err); is {
		return fmt.Errorf("%s: has the wrong type; set an object for a group of settings, and a whole number from 0 for a size or a count",
			cmp.Or(wrong.JSONPointer.LastToken(), "the request"))
	}
	if err != nil {
		return fmt.Errorf("the request is no JSON: %w", err)
	}
	return c.Check()
}

// CheckMessage checks a request of gRPC. Only the creation and the update of a collection can fail.
func CheckMessage(request any) error {
	var c Collection
	var optimizers *qdrant.OptimizersConfigDiff
	switch request := request.(type) {
	case *qdrant.CreateCollection:
		if err := CheckName(request.GetCollectionName()); err != nil {
			return err
		}
		if wal := request.GetWalConfig(); wal != nil {
			c.WAL = WAL{wal.GetWalCapacityMb(), wal.GetWalSegmentsAhead(), wal.WalRetainClosed}
		}
		optimizers, c.Metadata = request.GetOptimizersConfig(), nestingIn(request)
	case *qdrant.UpdateCollection:
		optimizers, c.Metadata = request.GetOptimizersConfig(), nestingIn(request)
	default:
		return nil
	}
	// The server stores it as null, and cannot read that at its next start.
	if math.IsNaN(optimizers.GetDeletedThreshold()) {
		return errors.New("optimizers_config.deleted_threshold: is NaN; set 0 to 1")
	}
	c.Optimizers.Segments = optimizers.GetDefaultSegmentNumber()
	return c.Check()
}
