package bounds

import (
	"encoding/json/jsontext"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Nesting counts the levels of objects and arrays in a value.
type Nesting int

// UnmarshalJSONFrom keeps nothing of the value, which can be large.
func (n *Nesting) UnmarshalJSONFrom(d *jsontext.Decoder) error {
	for outside := d.StackDepth(); ; {
		if _, err := d.ReadToken(); err != nil {
			return err
		}
		*n = max(*n, Nesting(d.StackDepth()-outside))
		if d.StackDepth() == outside {
			return nil
		}
	}
}

// NestingOf returns that of the metadata in an encoded creation or update. Decoded, it could take fifty times the memory.
func NestingOf(encoded []byte, request protoreflect.MessageDescriptor) Nesting {
	return deepest(encoded, request, 1)
}

// deepest stops counting past the bound, and at what it cannot read, which the server refuses.
func deepest(encoded []byte, message protoreflect.MessageDescriptor, level Nesting) Nesting {
	if message.Name() == "Struct" || message.Name() == "ListValue" {
		level++
	}
	found := level
	for len(encoded) > 0 && found <= MaxNesting {
		number, kind, length := protowire.ConsumeField(encoded)
		if length < 0 {
			break
		}
		if field := message.Fields().ByNumber(number); field != nil && field.Message() != nil && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(encoded)
			inner, _ := protowire.ConsumeBytes(encoded[tag:])
			found = max(found, deepest(inner, field.Message(), level))
		}
		encoded = encoded[length:]
	}
	return found
}

func nestingIn(request proto.Message) Nesting {
	encoded, _ := proto.Marshal(request) // what does not encode is not sent
	return NestingOf(encoded, request.ProtoReflect().Descriptor())
}
