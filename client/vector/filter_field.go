package vector

import (
	"fmt"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// FilterField is a payload field of a filter; see Where.
//
// A field with an array matches if one of its values matches. A point without the field matches only Empty and the
// Not of the other conditions.
type FilterField struct{ key string }

// Where starts a filter on a payload field. The key is a name or a path, such as "address.city", "tags[]" or "\"with
// space\".x".
func Where(key string) FilterField { return FilterField{key} }

// Is matches a value equal to the given one: a string, an integer, a bool, a float, a time.Time, a type based on one
// of these, or a type that marshals to text such as uuid.UUID. An ID or a json.Number is compared with its stored
// form. Use Null for null.
func (w FilterField) Is(value any) Filter {
	v, err := filterValueOf(value)
	if err == nil {
		err = checkKey(w.key)
	}
	if err != nil {
		return w.invalid("is: %w", err)
	}
	return w.is(v)
}

// In matches a value equal to one of the given values, which must be valid for Is and of one kind. A single slice
// stands for its elements. Without values it matches nothing.
func (w FilterField) In(values ...any) Filter {
	list, err := filterListOf(values)
	switch {
	case err != nil:
		return w.invalid("in: %w", err)
	case list.len() == 0:
		if err := checkKey(w.key); err != nil {
			return w.invalid("in: %w", err)
		}
		return filterNothing()
	case list.strings != nil:
		value := &qdrant.Match_Keywords{Keywords: &qdrant.RepeatedStrings{Strings: list.strings}}
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: value}})
	case list.integers != nil:
		value := &qdrant.Match_Integers{Integers: &qdrant.RepeatedIntegers{Integers: list.integers}}
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: value}})
	default:
		filters := make([]Filter, len(list.others))
		for i, v := range list.others {
			filters[i] = w.is(v)
		}
		return Or(filters...)
	}
}

// NotIn matches a value equal to none of the given values, which must be strings or integers. An array matches if at
// least one of its values is not in the list. A point without the field does not match. The opposite of In is
// Not(In(…)).
func (w FilterField) NotIn(values ...any) Filter {
	list, err := filterListOf(values)
	switch {
	case err != nil:
		return w.invalid("not in: %w", err)
	case list.strings != nil:
		value := &qdrant.Match_ExceptKeywords{ExceptKeywords: &qdrant.RepeatedStrings{Strings: list.strings}}
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: value}})
	case list.integers != nil:
		value := &qdrant.Match_ExceptIntegers{ExceptIntegers: &qdrant.RepeatedIntegers{Integers: list.integers}}
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: value}})
	case list.len() == 0:
		return w.invalid("not in: no values")
	default:
		return w.invalid("not in: the server supports only strings and integers; use Not with In")
	}
}

// Text matches text with all words of the query. Without a text index on the field, Qdrant 1.19.1 and later compare
// whole words in lower case, whereas earlier versions match any text that contains the query, also inside a word.
func (w FilterField) Text(query string) Filter {
	return w.text("text", query, &filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Text{Text: query}}})
}

// TextAny matches text with at least one word of the query.
func (w FilterField) TextAny(query string) Filter {
	return w.text("any word", query, &filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_TextAny{TextAny: query}}})
}

// Phrase matches text with the words of the query in sequence. The server requires a text index with phrase matching.
func (w FilterField) Phrase(query string) Filter {
	return w.text("phrase", query, &filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Phrase{Phrase: query}}})
}

// Prefix matches text that starts with the given text. It needs Qdrant 1.19 or later.
func (w FilterField) Prefix(start string) Filter {
	return w.text("prefix", start, &filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Prefix{Prefix: start}}})
}

func (w FilterField) text(what, query string, leaf *filterLeaf) Filter {
	if query == "" {
		return w.invalid("%s: empty", what)
	}
	return w.match(leaf)
}

// Empty matches points without the field, and points where it is null or an empty array.
func (w FilterField) Empty() Filter {
	if err := checkKey(w.key); err != nil {
		return w.invalid("%w", err)
	}
	return filterOne(qdrant.NewIsEmpty(w.key))
}

// Exists is the opposite of Empty.
func (w FilterField) Exists() Filter { return w.Empty().Not() }

// Null matches points where the field exists and is null.
func (w FilterField) Null() Filter {
	if err := checkKey(w.key); err != nil {
		return w.invalid("%w", err)
	}
	return filterOne(qdrant.NewIsNull(w.key))
}

// Count matches points where the field has between from and to values, inclusive. A missing field has 0 values, and a
// field that is not an array has 1. Before Qdrant 1.19 a missing field matches no Count. Each bound is an integer of 0
// or more, a pointer to one, or nil for no bound.
func (w FilterField) Count(from, to any) Filter {
	low, err := filterCountOf(from)
	if err != nil {
		return w.invalid("count: from: %w", err)
	}
	high, err := filterCountOf(to)
	switch {
	case err != nil:
		return w.invalid("count: to: %w", err)
	case low != nil && high != nil && *low > *high:
		return w.invalid("count: from %d to %d is empty", *low, *high)
	case low == nil && high == nil:
		return w.everything("count")
	}
	return w.field(&filterLeaf{field: qdrant.FieldCondition{ValuesCount: &qdrant.ValuesCount{Gte: low, Lte: high}}})
}

func (w FilterField) is(v filterValue) Filter {
	switch v.kind {
	case filterString:
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Keyword{Keyword: v.string}}})
	case filterInteger:
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Integer{Integer: v.integer}}})
	case filterBool:
		return w.match(&filterLeaf{match: qdrant.Match{MatchValue: &qdrant.Match_Boolean{Boolean: v.bool}}})
	case filterFloat:
		// The server has no equality of floats, but a range of one value.
		return w.field(&filterLeaf{field: qdrant.FieldCondition{Range: &qdrant.Range{Gte: &v.float, Lte: &v.float}}})
	default:
		at := timestamppb.New(v.time)
		return w.field(&filterLeaf{field: qdrant.FieldCondition{DatetimeRange: &qdrant.DatetimeRange{Gte: at, Lte: at}}})
	}
}

// everything returns a filter without bounds. It still checks the name, because the next call may have bounds.
func (w FilterField) everything(what string) Filter {
	if err := checkKey(w.key); err != nil {
		return w.invalid("%s: %w", what, err)
	}
	return Filter{}
}

// filterLeaf holds the messages of one condition together: one allocation instead of four.
type filterLeaf struct {
	condition qdrant.Condition
	oneOf     qdrant.Condition_Field
	field     qdrant.FieldCondition
	match     qdrant.Match
	list      [1]*qdrant.Condition
}

func (w FilterField) match(leaf *filterLeaf) Filter {
	leaf.field.Match = &leaf.match
	return w.field(leaf)
}

func (w FilterField) field(leaf *filterLeaf) Filter {
	if err := checkKey(w.key); err != nil {
		return w.invalid("%w", err)
	}
	leaf.field.Key = w.key
	leaf.oneOf.Field = &leaf.field
	leaf.condition.ConditionOneOf = &leaf.oneOf
	leaf.list[0] = &leaf.condition
	return Filter{must: leaf.list[:]}
}

func (w FilterField) invalid(format string, args ...any) Filter {
	return filterInvalid("filter on %s: %w", quotedKey(w.key), fmt.Errorf(format, args...))
}
