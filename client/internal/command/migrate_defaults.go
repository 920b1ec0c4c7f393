package command

import (
	"fmt"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/qdrant-shepherd/shepherd/client/internal/placement"
)

// qdrantDefaults returns the settings that a server of that version reports although nobody has chosen them. They leave
// out m and ef_construct, so that a copy keeps the recall and the speed that its applications know.
func qdrantDefaults(version string) *qdrant.CreateCollection {
	automatic := &qdrant.MaxOptimizationThreads{Variant: &qdrant.MaxOptimizationThreads_Setting_{Setting: qdrant.MaxOptimizationThreads_Auto}}
	defaults := &qdrant.CreateCollection{
		HnswConfig: placement.Set(&qdrant.HnswConfigDiff{FullScanThreshold: new(uint64(10_000)), MaxIndexingThreads: new(uint64(0))}, qdrant.Memory_Cached),
		OptimizersConfig: &qdrant.OptimizersConfigDiff{
			DeletedThreshold: new(0.2), VacuumMinVectorNumber: new(uint64(1000)), DefaultSegmentNumber: new(uint64(0)),
			IndexingThreshold: new(uint64(10_000)), FlushIntervalSec: new(uint64(5)), MaxOptimizationThreads: automatic,
		},
		WalConfig: &qdrant.WalConfigDiff{WalCapacityMb: new(uint64(32)), WalSegmentsAhead: new(uint64(0)), WalRetainClosed: new(uint64(1))},
	}
	placement.SetPayload(defaults, qdrant.Memory_Cold)

	minor := 7 // the oldest servers do not tell a read-only key their version
	_, _ = fmt.Sscanf(version, "1.%d", &minor)
	if minor < 15 {
		defaults.OptimizersConfig.IndexingThreshold = new(uint64(20_000))
	}
	return defaults
}

// withoutDefaults returns a request that leaves those settings to the server that receives it.
func withoutDefaults(request, defaults *qdrant.CreateCollection) *qdrant.CreateCollection {
	request = proto.CloneOf(request)
	clearEqualFields(request.ProtoReflect(), defaults.ProtoReflect())
	return request
}

func clearEqualFields(message, other protoreflect.Message) {
	for field, value := range other.Range {
		switch {
		case !message.Has(field):
		case message.Get(field).Equal(value):
			message.Clear(field)
		case field.Message() != nil:
			clearEqualFields(message.Mutable(field).Message(), value.Message())
		}
	}
}
