package vectorfile

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go"
)

// Columns finds out which columns the payload of some rows needs in a table.
type Columns struct{ types map[string]reflect.Type }

// mixed is the type of a column with values of several types, objects, or lists of them. They are stored as JSON.
var mixed = reflect.TypeFor[json.RawMessage]()

// Add takes the payload of a row into account.
func (c *Columns) Add(payload map[string]any) {
	if c.types == nil {
		c.types = map[string]reflect.Type{}
	}
	for name, value := range payload {
		if value == nil {
			continue
		}
		this := typeOf(value)
		if before, there := c.types[name]; there && before != this {
			this = mixed
		}
		c.types[name] = this
	}
}

func typeOf(value any) reflect.Type {
	switch x := value.(type) {
	case string, int64, float64, bool:
		return reflect.TypeOf(value)
	case []any:
		if len(x) == 0 || x[0] == nil {
			return mixed
		}
		first := typeOf(x[0])
		if first.Kind() == reflect.Slice || slices.ContainsFunc(x, func(one any) bool { return one == nil || typeOf(one) != first }) {
			return mixed
		}
		return reflect.SliceOf(first)
	default:
		return mixed
	}
}

// table writes a parquet file. Its rows are structs of a type that is made for the columns.
type table struct {
	names  []string // of the payload, in the order of the struct after id and vector
	row    reflect.Type
	writer *parquet.GenericWriter[any]
}

func newTable(out io.Writer, columns *Columns, o Options) (t *table, err error) {
	defer recoverPanic(&err)
	t = &table{}
	if columns != nil {
		t.names = slices.Sorted(maps.Keys(columns.types))
	}
	fields := []reflect.StructField{
		{Name: "ID", Type: reflect.TypeFor[string](), Tag: columnTag(o.IDColumn)},
		{Name: "Vector", Type: reflect.TypeFor[[]float32](), Tag: columnTag(o.VectorColumn, "list")},
	}
	for i, name := range t.names {
		if name == o.IDColumn || name == o.VectorColumn || strings.ContainsAny(name, ",\"`") {
			return nil, fmt.Errorf("a payload field has the name %q, which no column of this file can have", name)
		}
		field := reflect.StructField{Name: fmt.Sprint("Column", i), Type: columns.types[name], Tag: columnTag(name, "optional")}
		switch {
		case field.Type == mixed:
			field.Type, field.Tag = reflect.TypeFor[*string](), columnTag(name, "optional", "json")
		case field.Type.Kind() == reflect.Slice:
			field.Tag = columnTag(name, "optional", "list")
		default:
			field.Type = reflect.PointerTo(field.Type)
		}
		fields = append(fields, field)
	}
	t.row = reflect.StructOf(fields)
	t.writer = parquet.NewGenericWriter[any](out, parquet.SchemaOf(reflect.New(t.row).Interface()), parquet.Compression(&parquet.Zstd))
	return t, nil
}

func columnTag(name string, options ...string) reflect.StructTag {
	return reflect.StructTag(fmt.Sprintf(`parquet:"%s"`, strings.Join(append([]string{name}, options...), ",")))
}

func (t *table) write(row Row) (err error) {
	defer recoverPanic(&err)
	v := reflect.New(t.row).Elem()
	v.Field(0).SetString(row.ID.String())
	v.Field(1).Set(reflect.ValueOf(row.Vector))
	for i, name := range t.names {
		value, field := row.Payload[name], v.Field(i+2)
		if value == nil {
			continue
		}
		if field.Kind() == reflect.Slice {
			list, _ := value.([]any)
			field.Set(reflect.MakeSlice(field.Type(), len(list), len(list)))
			for at, one := range list {
				field.Index(at).Set(reflect.ValueOf(one))
			}
			continue
		}
		if field.Type() == reflect.TypeFor[*string]() {
			if _, isText := value.(string); !isText || t.isJSON(i) {
				text, err := json.Marshal(exact(value))
				if err != nil {
					return fmt.Errorf("%s: %w", name, err)
				}
				value = string(text)
			}
		}
		field.Set(reflect.New(field.Type().Elem()))
		field.Elem().Set(reflect.ValueOf(value))
	}
	_, err = t.writer.Write([]any{v.Interface()})
	return err
}

func (t *table) isJSON(i int) bool {
	return strings.Contains(t.row.Field(i+2).Tag.Get("parquet"), ",json")
}

func (t *table) close() (err error) {
	defer recoverPanic(&err)
	return t.writer.Close()
}
