package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// These are the members of a collection's description that readDefinition turns into requests.
var (
	definedConfig = []string{"params", "hnsw_config", "optimizer_config", "wal_config", "quantization_config", "strict_mode_config", "metadata"}
	definedParams = []string{
		"shard_number", "on_disk_payload", "payload", "vectors_config", "sparse_vectors_config", "sharding_method",
		"replication_factor", "write_consistency_factor", "read_fan_out_factor", "read_fan_out_delay_ms",
	}
)

// unknownSettings names the settings of a collection that its definition may lack. Those of a newer server have only
// a number, because the gRPC API sends no names.
func unknownSettings(info *qdrant.CollectionInfo) []string {
	config := info.GetConfig()
	names := slices.Concat(
		unknownFields("config", config),
		fieldsBesides("config", config, definedConfig),
		fieldsBesides("config.params", config.GetParams(), definedParams),
	)
	for field, index := range info.GetPayloadSchema() {
		names = append(names, unknownFields(fmt.Sprintf("payload_schema[%q]", field), index)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// unknownFields returns the paths of the fields, at any depth, that the protocol of this program does not have.
func unknownFields(root string, m proto.Message) (paths []string) {
	_ = protorange.Range(m.ProtoReflect(), func(at protopath.Values) error { // the function never fails
		last := at.Index(-1)
		if last.Step.Kind() != protopath.UnknownAccessStep {
			return nil
		}
		parent := root + at.Path[1:len(at.Path)-1].String()
		for encoded := last.Value.Bytes(); len(encoded) > 0; {
			number, _, length := protowire.ConsumeField(encoded)
			if length < 0 {
				break
			}
			paths = append(paths, fmt.Sprintf("field %d of %s", number, parent))
			encoded = encoded[length:]
		}
		return nil
	})
	return paths
}

// fieldsBesides returns the paths of the fields of a message that are set, other than the named ones.
func fieldsBesides(root string, m proto.Message, names []string) (paths []string) {
	m.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		if !slices.Contains(names, string(field.Name())) {
			paths = append(paths, root+"."+string(field.Name()))
		}
		return true
	})
	return paths
}

// noteUnknown warns that a collection which is created from the definition may lack settings of its origin.
func (d definition) noteUnknown(s *settings, origin string) {
	if len(d.Unknown) > 0 {
		s.note("WARNING: %s has settings that this version of vector cannot carry over: %s; set them on the new collection yourself, or use a newer vector",
			origin, strings.Join(d.Unknown, ", "))
	}
}
