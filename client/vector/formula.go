package vector

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/client/internal/jsonvalue"
	"github.com/qdrant-shepherd/shepherd/client/vector/internal/codec"
)

// FormulaQuery is a Query that scores points with an expression; see Formula.
type FormulaQuery struct {
	expression Expr
	prefetch   []Prefetch
	defaults   []exprDefault
}

// Formula scores the hits of other searches with an expression of their scores and payloads. The highest score comes
// first, so an expression that rises with a Euclid or Manhattan distance is ErrInvalid: use Neg(Score()).
//
//	popularity := vector.Mul(vector.Const(0.1), vector.Field("popularity").Or(0))
//	vector.Formula(vector.Add(vector.Score(), popularity), vector.Fetch(query, vector.Limit(100)))
//
// The search fails if the score of a point is not finite, such as the logarithm of 0, or if a point lacks a field
// without a default value.
func Formula(expression Expr, prefetch ...Prefetch) FormulaQuery {
	return FormulaQuery{expression: expression, prefetch: prefetch}
}

// Defaults sets default values for payload fields or scores that a point lacks. The keys are their paths. Or sets the
// default next to the field.
func (q FormulaQuery) Defaults(values map[string]any) FormulaQuery {
	q.defaults = slices.Clone(q.defaults)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		q.defaults = append(q.defaults, exprDefault{key, values[key]})
	}
	return q
}

func (q FormulaQuery) queryParts(d defaults) (*qdrant.Query, []*qdrant.PrefetchQuery, error) {
	if len(q.prefetch) == 0 {
		return nil, nil, invalidf("formula: no searches")
	}
	expression, err := q.expression.Proto()
	if err != nil {
		return nil, nil, invalidf("formula: %w", err)
	}
	formula := &qdrant.Formula{Expression: expression}
	for _, d := range slices.Concat(q.defaults, q.expression.defaults) {
		if err := d.put(formula); err != nil {
			return nil, nil, invalidf("formula: instead of %s: %w", quotedKey(d.key), err)
		}
	}
	prefetch, err := prefetches(q.prefetch, d)
	return qdrant.NewQueryFormula(formula), prefetch, err
}

// Expr is a numeric expression. It is immutable and can be part of other expressions. Errors are returned when the
// query is sent. The zero value is not a valid expression.
type Expr struct {
	proto    *qdrant.Expression // shared by expressions and never written to
	key      string             // of an expression that is a variable
	defaults []exprDefault
	err      error
}

// exprDefault is the default value of a payload field or a score.
type exprDefault struct {
	key   string
	value any
}

// put adds the value to a formula, which holds one value for each field.
func (d exprDefault) put(f *qdrant.Formula) error {
	if err := checkVariable(d.key); err != nil {
		return err
	}
	value, err := formulaValue(d.value)
	if err != nil {
		return err
	}
	if other := f.Defaults[d.key]; other != nil && !proto.Equal(other, value) {
		return fmt.Errorf("both %v and %v", jsonvalue.Of(other), jsonvalue.Of(value))
	}
	if f.Defaults == nil {
		f.Defaults = map[string]*qdrant.Value{}
	}
	f.Defaults[d.key] = value
	return nil
}

// Const is a constant. The server stores it as a float32.
func Const(x float64) Expr {
	if !codec.Finite(float32(x)) {
		return exprInvalid("the constant %v is not a float32", x)
	}
	return Expr{proto: qdrant.NewExpressionConstant(float32(x))}
}

// Score is the score of the point in the first search: 0 if that search did not find the point, 1 if it has no
// scores.
func Score() Expr { return exprVariable("$score") }

// ScoreOf is the score of the point in one of the searches, which are numbered from 0.
func ScoreOf(fetch int) Expr {
	if fetch < 0 {
		return exprInvalid("ScoreOf: search %d is negative", fetch)
	}
	return exprVariable(fmt.Sprintf("$score[%d]", fetch))
}

// Field is a number in the payload. Or sets the value for points that lack it.
func Field(key string) Expr {
	if err := checkKey(key); err != nil {
		return exprInvalid("field %q: %w", key, err)
	}
	return exprVariable(key)
}

// DatetimeField is a time in the payload, in seconds since 1970.
func DatetimeField(key string) Expr {
	if err := checkKey(key); err != nil {
		return exprInvalid("field %q: %w", key, err)
	}
	return Expr{proto: qdrant.NewExpressionDatetimeKey(key), key: key}
}

// Datetime is a time, in seconds since 1970.
func Datetime(t time.Time) Expr {
	if _, err := filterTimeOf(t); err != nil {
		return Expr{err: err}
	}
	return Expr{proto: qdrant.NewExpressionDatetime(t.UTC().Format(time.RFC3339Nano))}
}

// GeoDistance is the distance in meters from origin to the geo point in a payload field.
func GeoDistance(origin Geo, key string) Expr {
	point, err := geoPoint(origin)
	if err == nil {
		err = checkKey(key)
	}
	if err != nil {
		return exprInvalid("distance to %s: %w", quotedKey(key), err)
	}
	return Expr{proto: qdrant.NewExpressionGeoDistance(&qdrant.GeoDistance{Origin: point, To: key}), key: key}
}

// If is 1 for points that match the filter and 0 for others.
func If(f Filter) Expr {
	if f.err != nil {
		return Expr{err: f.err}
	}
	return Expr{proto: qdrant.NewExpressionCondition(f.condition())}
}

// RawExpr is an expression of the raw API, which is not checked.
func RawExpr(expression *qdrant.Expression) Expr {
	if expression.GetVariant() == nil {
		return exprInvalid("the raw expression is empty")
	}
	return Expr{proto: expression}
}

// Or sets the default value of a field or a score for points that lack it: a number, a time.Time, or a Geo for
// GeoDistance. Two different defaults for one field in a formula are an error. The default does not replace a value
// of the wrong kind, such as null in a field without a payload index: that makes the search fail.
func (e Expr) Or(value any) Expr {
	if e.err != nil {
		return e
	}
	if e.key == "" {
		return exprInvalid("Or is allowed only after a field or a score")
	}
	e.defaults = []exprDefault{{e.key, value}}
	return e
}

// Proto returns the expression for the raw API, without the defaults of Or. The caller must not change it.
func (e Expr) Proto() (*qdrant.Expression, error) {
	switch {
	case e.err != nil:
		return nil, e.err
	case e.proto == nil:
		return nil, invalidf("no expression")
	default:
		return e.proto, nil
	}
}

func exprVariable(key string) Expr { return Expr{proto: qdrant.NewExpressionVariable(key), key: key} }

func exprInvalid(format string, args ...any) Expr { return Expr{err: invalidf(format, args...)} }

// formulaValue returns a default value as a payload value.
func formulaValue(value any) (*qdrant.Value, error) {
	if place, is := value.(Geo); is {
		if err := place.Validate(); err != nil {
			return nil, err
		}
		return qdrant.NewValueStruct(&qdrant.Struct{Fields: map[string]*qdrant.Value{
			"lat": qdrant.NewValueDouble(place.Lat), "lon": qdrant.NewValueDouble(place.Lon),
		}}), nil
	}
	v, err := filterValueOf(value)
	switch {
	case err != nil:
		return nil, err
	case v.kind == filterInteger:
		return qdrant.NewValueDouble(float64(v.integer)), nil // as which the server computes
	case v.kind == filterFloat:
		return qdrant.NewValueDouble(v.float), nil
	case v.kind == filterTime:
		return qdrant.NewValueString(v.time.UTC().Format(time.RFC3339Nano)), nil
	default:
		return nil, fmt.Errorf("%s is not a number, a time or a geo point", v.kind)
	}
}

// checkVariable accepts the keys of a default: a payload path, $score or $score[n].
func checkVariable(key string) error {
	var n int
	if key == "$score" {
		return nil
	}
	if _, err := fmt.Sscanf(key, "$score[%d]", &n); err == nil && key == fmt.Sprintf("$score[%d]", n) && n >= 0 {
		return nil
	}
	return checkKey(key)
}
