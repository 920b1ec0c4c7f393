//go:build linux

package faults

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file takes the fields of a request from Qdrant's client, and gives each its boundary values.

// change sets one field of a request.
type change struct {
	name  string
	apply func(protoreflect.Message)
}

// Sizes in bytes, MiB that overflow as bytes, and the ends of each type are among the numbers.
var (
	boundaryNumbers = []uint64{0, 1, 32 << 20, math.MaxUint32, 1 << 44, math.MaxInt64, math.MaxUint64}
	boundaryFloats  = []float64{0, -1, math.MaxFloat32, math.Inf(1), math.NaN()}
	boundaryNames   = []string{
		"", ".", "..", "é 文%\"\n", strings.Repeat("a", 200), strings.Repeat("a", 255), strings.Repeat("文", 66), strings.Repeat("文", 90), strings.Repeat("a", 5000),
	}
)

func boundariesOf(field protoreflect.FieldDescriptor) (values []protoreflect.Value) {
	add := func(value any) { values = append(values, protoreflect.ValueOf(value)) }
	switch field.Kind() {
	case protoreflect.BoolKind:
		add(false)
		add(true)
	case protoreflect.StringKind:
		for _, name := range boundaryNames {
			add(name)
		}
	case protoreflect.EnumKind:
		for i := range field.Enum().Values().Len() {
			add(field.Enum().Values().Get(i).Number())
		}
		add(protoreflect.EnumNumber(math.MaxInt32))
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		for _, number := range boundaryFloats {
			add(numberOf(field, number))
		}
	default:
		for _, number := range boundaryNumbers {
			add(numberOf(field, number))
		}
	}
	return slices.CompactFunc(values, protoreflect.Value.Equal)
}

func numberOf[N uint64 | float64](field protoreflect.FieldDescriptor, number N) any {
	switch field.Kind() {
	case protoreflect.Uint32Kind:
		return uint32(min(number, math.MaxUint32))
	case protoreflect.Int64Kind:
		return int64(number)
	case protoreflect.FloatKind:
		return float32(number)
	case protoreflect.DoubleKind:
		return float64(number)
	default:
		return uint64(number)
	}
}

// changesOf returns one for each boundary value of each field below a message.
func changesOf(message protoreflect.MessageDescriptor) (changes []change) {
	if message.Name() == "Value" {
		return changesOfValue()
	}
	for i := range message.Fields().Len() {
		changes = append(changes, changesOfField(message.Fields().Get(i))...)
	}
	if len(changes) == 0 {
		return []change{{"{}", func(protoreflect.Message) {}}}
	}
	return changes
}

func changesOfField(field protoreflect.FieldDescriptor) (changes []change) {
	name, inner := string(field.Name()), field.Message()
	if field.IsMap() {
		inner = field.MapValue().Message()
		for _, key := range boundaryNames {
			changes = append(changes, change{fmt.Sprintf("%s[%s]", name, brief(key)), func(m protoreflect.Message) { enter(m, field, key) }})
		}
	}
	if inner != nil {
		for _, below := range changesOf(inner) {
			changes = append(changes, change{name + "." + below.name, func(m protoreflect.Message) { below.apply(enter(m, field, "v")) }})
		}
		return changes
	}
	for _, value := range boundariesOf(field) {
		changes = append(changes, change{name + "=" + brief(value.String()), func(m protoreflect.Message) {
			if field.IsList() {
				m.Mutable(field).List().Append(value)
			} else {
				m.Set(field, value)
			}
		}})
	}
	return changes
}

// changesOfValue has the depths around the limits of the server's decoders, which have no end in the message.
func changesOfValue() (changes []change) {
	set := func(name string, value *qdrant.Value) {
		changes = append(changes, change{name, func(m protoreflect.Message) { proto.Merge(m.Interface(), value) }})
	}
	set("null", qdrant.NewValueNull())
	set("NaN", qdrant.NewValueDouble(math.NaN()))
	set("least", qdrant.NewValueInt(math.MinInt64))
	set("1MB", qdrant.NewValueString(strings.Repeat("a", 1<<20)))
	nested := qdrant.NewValueBool(true)
	for depth := 1; depth <= 130; depth++ {
		nested = qdrant.NewValueList(&qdrant.ListValue{Values: []*qdrant.Value{nested}})
		if depth == 40 || depth >= 118 {
			set(fmt.Sprint("depth=", depth), nested)
		}
	}
	return changes
}

// enter returns the message in a field. A new one gets usual values where it needs some, so that the server looks further.
func enter(m protoreflect.Message, field protoreflect.FieldDescriptor, key string) protoreflect.Message {
	var inner protoreflect.Message
	switch holder := m.Mutable(field); {
	case field.IsMap():
		inner = holder.Map().Mutable(protoreflect.ValueOfString(key).MapKey()).Message()
	case field.IsList():
		inner = holder.List().AppendMutable().Message()
	default:
		inner = holder.Message()
	}
	for i := range inner.Descriptor().Fields().Len() {
		needed := inner.Descriptor().Fields().Get(i)
		if !needed.HasPresence() && needed.Cardinality() != protoreflect.Repeated && !inner.Has(needed) {
			inner.Set(needed, usualValue(needed))
		}
	}
	return inner
}

func usualValue(field protoreflect.FieldDescriptor) protoreflect.Value {
	switch field.Kind() {
	case protoreflect.StringKind:
		usual := map[protoreflect.Name]string{"collection_name": "docs", "language": "english"}
		return protoreflect.ValueOf(cmp.Or(usual[field.Name()], "alias"))
	case protoreflect.EnumKind:
		values := field.Enum().Values()
		return protoreflect.ValueOf(values.Get(min(1, values.Len()-1)).Number())
	case protoreflect.BoolKind:
		return protoreflect.ValueOf(false)
	default:
		return protoreflect.ValueOf(numberOf(field, uint64(4)))
	}
}

func brief(text string) string {
	if len(text) > 30 {
		return fmt.Sprintf("%.1q×%d", text, len([]rune(text)))
	}
	return fmt.Sprintf("%q", text)
}
