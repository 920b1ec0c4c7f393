package command

import (
	"context"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/qdrant/go-client/qdrant"

	"github.com/qdrant-shepherd/shepherd/client/fieldsample"
	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// indexedTypes has the type of the values that each kind of payload index reads.
var indexedTypes = map[qdrant.PayloadSchemaType]vectorfile.Type{
	qdrant.PayloadSchemaType_Keyword: vectorfile.Text, qdrant.PayloadSchemaType_Text: vectorfile.Text,
	qdrant.PayloadSchemaType_Uuid: vectorfile.Text, qdrant.PayloadSchemaType_Datetime: vectorfile.Text,
	qdrant.PayloadSchemaType_Integer: vectorfile.Integer, qdrant.PayloadSchemaType_Float: vectorfile.Float,
	qdrant.PayloadSchemaType_Bool: vectorfile.Bool, qdrant.PayloadSchemaType_Geo: vectorfile.JSON,
}

// indexKinds returns the payload indexes of a collection, which may be nil, after some more are created.
func indexKinds(info *qdrant.CollectionInfo, more []*qdrant.CreateFieldIndexCollection) map[string]qdrant.PayloadSchemaType {
	kinds := map[string]qdrant.PayloadSchemaType{}
	for field, index := range info.GetPayloadSchema() {
		kinds[field] = index.GetDataType()
	}
	for _, index := range more {
		name := strings.TrimPrefix(index.GetFieldType().String(), "FieldType")
		kinds[index.GetFieldName()] = qdrant.PayloadSchemaType(qdrant.PayloadSchemaType_value[name])
	}
	return kinds
}

var plainKey = regexp.MustCompile(`^[\pL\pN_-]+$`)

// keyOfField returns the path of a field at the top of the payload.
func keyOfField(name string) string {
	if plainKey.MatchString(name) {
		return name
	}
	return `"` + name + `"`
}

// declareTypes gives the columns of CSV the types of their indexes, or else those that the collection holds.
func (d *destination) declareTypes(ctx context.Context, rows *source) {
	for _, name := range rows.TextFields {
		if t, indexed := indexedTypes[d.indexes[keyOfField(name)]]; indexed {
			rows.Declare(name, t, vectorfile.FromIndex)
		}
	}
	var guesses []string
	for _, name := range rows.Undeclared() {
		if t := d.storedType(ctx, name); t != "" {
			rows.Declare(name, t, vectorfile.FromPoints)
		} else {
			guesses = append(guesses, rows.Guess(name))
		}
	}
	if len(guesses) > 0 {
		d.s.note("guessed the types %s; --type COLUMN:TYPE sets another", strings.Join(guesses, ", "))
	}
}

func (d *destination) storedType(ctx context.Context, name string) vectorfile.Type {
	if d.c == nil {
		return ""
	}
	values, err := storedValues(ctx, d.c, d.info, keyOfField(name))
	if err != nil {
		d.s.note("the type of the stored field %s is not known: %v", name, err)
	}
	return commonType(values)
}

// storedValues returns the values of a field in a few points. It tries the first points before a filter, which has to
// read all points for a new field, and which a strict mode may refuse.
func storedValues(ctx context.Context, c *vector.Collection[document], info vector.Info, key string) (values []any, err error) {
	size := vector.PageSize(strictmode.Within(20, strictmode.Of(info.Raw).GetMaxQueryLimit()))
	for _, filter := range []vector.Filter{{}, vector.Where(key).Empty().Not()} {
		page, err := c.Page(ctx, filter, size, vector.WithoutVectors())
		if err != nil {
			return nil, err
		}
		for _, one := range page.Documents {
			values = append(values, payloadpath.Parse(key).Values(one.Payload)...)
		}
		if len(values) > 0 || page.Next == nil {
			break
		}
	}
	return values, nil
}

// commonType returns "" if the values have no or several types.
func commonType(values []any) vectorfile.Type {
	types := map[vectorfile.Type]bool{}
	for _, value := range values {
		switch value.(type) {
		case string:
			types[vectorfile.Text] = true
		case int64:
			types[vectorfile.Integer] = true
		case float64:
			types[vectorfile.Float] = true
		case bool:
			types[vectorfile.Bool] = true
		default:
			types[vectorfile.JSON] = true
		}
	}
	if types[vectorfile.Float] {
		delete(types, vectorfile.Integer)
	}
	if len(types) != 1 {
		return ""
	}
	return slices.Collect(maps.Keys(types))[0]
}

// noteUnindexed names the first value of each field that its index cannot read, and that filters therefore miss.
func (d *destination) noteUnindexed(one document) {
	for key, kind := range d.indexes {
		for _, value := range fieldsample.Values(one.Payload, key) {
			if value != nil && !indexReads(kind, value) {
				d.s.note("the %s index of field %s cannot read %.60q of point %s, so filters miss such points", strings.ToLower(kind.String()), key, fmt.Sprint(value), one.ID)
				delete(d.indexes, key)
				break
			}
		}
	}
}

var datetimeText = regexp.MustCompile(`^\d{4}-(0\d|1[0-2])-([0-2]\d|3[01])([Tt ]\d\d:\d\d(:\d\d(\.\d+)?)? ?([Zz]|[-+]\d\d(:?\d\d)?)?)?$`)

func indexReads(kind qdrant.PayloadSchemaType, value any) bool {
	text, _ := value.(string)
	switch x := value.(type) {
	case int64:
		return kind == qdrant.PayloadSchemaType_Integer || kind == qdrant.PayloadSchemaType_Float
	case float64:
		return kind == qdrant.PayloadSchemaType_Float || kind == qdrant.PayloadSchemaType_Integer && x == math.Trunc(x)
	case bool:
		return kind == qdrant.PayloadSchemaType_Bool
	case map[string]any:
		return kind == qdrant.PayloadSchemaType_Geo && x["lat"] != nil && x["lon"] != nil
	case []any:
		return !slices.ContainsFunc(x, func(element any) bool { return !indexReads(kind, element) })
	}
	switch kind {
	case qdrant.PayloadSchemaType_Datetime:
		return datetimeText.MatchString(text)
	case qdrant.PayloadSchemaType_Uuid:
		return uuid.Validate(text) == nil
	}
	return indexedTypes[kind] == vectorfile.Text
}

// filterFor reads --filter for a collection. In the short form, a word such as 10115 is text if its field holds text.
func filterFor(ctx context.Context, text string, c *vector.Collection[document], info vector.Info) (vector.Filter, error) {
	text = strings.TrimSpace(text)
	if text == "" || text[0] == '{' {
		return filterOfFlag(text)
	}
	indexes := indexKinds(info.Raw, nil)
	known := map[string]vectorfile.Type{}
	return parseShortFilter(text, func(key string) vectorfile.Type {
		if t, indexed := indexedTypes[indexes[key]]; indexed {
			return t
		}
		if _, asked := known[key]; !asked {
			values, _ := storedValues(ctx, c, info, key) // the search itself reports an error
			known[key] = commonType(fieldsample.Elements(values))
		}
		return known[key]
	})
}
