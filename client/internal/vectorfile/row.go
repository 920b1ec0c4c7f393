package vectorfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
)

// rowCursor makes rows of records.
type rowCursor struct {
	records
	*layout
	at int64
}

func (c *rowCursor) next() (Row, error) {
	record, err := c.records.next()
	if err != nil {
		return c.unreadRow(record, err)
	}
	row, err := c.row(record)
	c.at++
	if err == nil {
		return row, nil
	}
	if c.at == 1 && c.text == "" && hasOnlyWords(record) {
		err = fmt.Errorf("the row has no numbers, so remove it if it holds units or descriptions: %w", err)
	}
	if c.line() > 0 {
		err = fmt.Errorf("line %d: %w", c.line(), err)
	}
	return row, badRow{error: err}
}

// hasOnlyWords reports whether a record is of CSV, and no cell begins like a number or a list of numbers.
func hasOnlyWords(record []field) bool {
	return !slices.ContainsFunc(record, func(f field) bool {
		c, isCell := f.value.(cell)
		return f.value != nil && (!isCell || numberStart.MatchString(c.text))
	})
}

var numberStart = regexp.MustCompile(`^\W*\d`)

// unreadRow returns what is known of a row whose record came with an error.
func (c *rowCursor) unreadRow(record []field, err error) (Row, error) {
	bad, is := errors.AsType[badRow](err)
	if !is {
		return Row{}, err
	}
	row, _ := c.row(record) // the first error is the cause of all others
	c.at++
	if bad.isJSON && !c.options.Number {
		row.brokenJSON = bad.text
	}
	row.keep(unreadColumn, bad.text)
	return row, err
}

// row reads all fields, also those after one that fails, so that a skipped row loses nothing.
func (c *rowCursor) row(record []field) (row Row, failure error) {
	failure = c.identify(&row, record)
	if c.dimensions != nil {
		// A column without a value leaves its NaN, for which the row is refused.
		row.Vector = slices.Repeat([]float32{float32(math.NaN())}, len(c.dimensions))
	}
	hasVector := c.dimensions != nil
	for _, f := range record {
		isVector := f.name != "" && f.name == c.vector
		if f.value == nil || isVector && isBlank(f.value) {
			continue
		}
		hasVector = hasVector || isVector
		err := c.readField(&row, f)
		if err == nil {
			continue
		}
		c.keepField(&row, f, err)
		if failure == nil {
			failure = fmt.Errorf("%s: %w", f.name, err)
		}
	}
	if failure != nil {
		return row, failure
	}
	return row, c.complete(&row, hasVector)
}

// complete checks that a row has a vector, or a text to compute one of.
func (c *rowCursor) complete(row *Row, hasVector bool) error {
	switch {
	case c.text != "" && strings.TrimSpace(row.Text) == "":
		return fmt.Errorf("%s: there is no text to embed", c.text)
	case c.text != "" || hasVector || row.Vectors != nil:
		return nil
	case c.options.OptionalVector:
		row.Vectors = map[string]any{}
		return nil
	}
	return fmt.Errorf("there is no %q", c.vector)
}

func (c *rowCursor) readField(row *Row, f field) (err error) {
	named := f.name != ""
	if named && f.name == c.text {
		if row.Text, err = textOf(f.value); err != nil {
			return err
		}
	}
	switch {
	case named && f.name == c.id:
	case f.name == extrasColumn:
		return c.readExtras(row, f.value)
	case f.name == unreadColumn:
		return errors.New("the row was skipped because this could not be read; repair the row, and remove this field")
	case named && f.name == c.vector:
		if c.text == "" {
			return c.readVector(row, f.value)
		}
	case c.isDimension(f.name):
		row.Vector[c.dimensions[f.name]], err = dimensionOf(f.value)
	case c.points:
		return c.readPointField(row, f)
	case c.isPayload(f.name):
		return c.readPayload(row, f)
	}
	return err
}

// identify sets the id. Of a text that is not one itself, the payload keeps the text.
func (c *rowCursor) identify(row *Row, record []field) (err error) {
	if c.options.Number {
		row.ID, err = numberID(c.options.FirstID, c.at)
		row.identified = err == nil
		return err
	}
	at := slices.IndexFunc(record, func(f field) bool { return f.name == c.id })
	if at < 0 {
		return fmt.Errorf("there is no %q", c.id)
	}
	var name string
	if row.ID, name, err = idOfValue(record[at].value, c.options.NameIDs); err != nil {
		c.keepField(row, record[at], err)
		return fmt.Errorf("%s: %w", c.id, err)
	}
	row.identified = true
	if name != "" {
		row.payload()[c.id] = name
	}
	return nil
}

func (r *Row) payload() map[string]any {
	if r.Payload == nil {
		r.Payload = map[string]any{}
	}
	return r.Payload
}

func (c *rowCursor) readVector(row *Row, value any) (err error) {
	raw, isJSON := value.(json.RawMessage)
	switch ofPoint := c.points && isJSON; {
	case ofPoint && raw[0] == '{':
		row.Vectors, err = namedVectors(raw)
	case ofPoint && isNested(raw):
		row.Vectors = map[string]any{}
		row.Vectors[""], err = anyVector(raw)
	default:
		row.Vector, err = denseOf(value)
	}
	return err
}

func (c *rowCursor) readPayload(row *Row, f field) error {
	raw, isJSON := f.value.(json.RawMessage)
	value, err := payloadOf(f.value, func(change string) { c.options.Note("column %s: %s", f.name, change) })
	if err != nil {
		return fmt.Errorf("%w; --payload names the columns to load", err)
	}
	_, isCell := f.value.(cell) // its column has applied the type
	if text, isText := value.(string); isText && !isCell && c.options.Types[f.name] == JSON {
		return readJSONText(row, f.name, text)
	}
	if isJSON && repeatsKey(raw, value) {
		c.options.Note("column %s: an object has a key twice, and its last value is loaded", f.name)
	}
	if value != nil || isJSON {
		row.payload()[f.name] = value
	}
	return nil
}

// readJSONText reads a field that a format with types holds as JSON in a text.
func readJSONText(row *Row, name, text string) error {
	if strings.TrimSpace(text) == "" {
		return nil
	}
	if !json.Valid([]byte(text)) {
		return fmt.Errorf("%.40q is not JSON; repair it, or remove --type %s:json", text, name)
	}
	value, err := jsonvalue.Parse([]byte(text))
	if err == nil {
		row.payload()[name] = value
	}
	return err
}
