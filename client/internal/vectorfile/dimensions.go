package vectorfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// dimensionColumns returns the groups of columns that are numbered from 0 or 1 without a gap, such as e0, e1 and e2,
// by their prefix and in the order of their numbers.
func dimensionColumns(names []string) map[string][]string {
	numbered := map[string]map[int]string{}
	for _, name := range names {
		prefix := strings.TrimRight(name, "0123456789")
		number, err := strconv.Atoi(name[len(prefix):])
		if err != nil {
			continue
		}
		if numbered[prefix] == nil {
			numbered[prefix] = map[int]string{}
		}
		numbered[prefix][number] = name
	}
	groups := map[string][]string{}
	for prefix, byNumber := range numbered {
		var group []string
		if first, has := byNumber[0]; has {
			group = append(group, first)
		}
		for number := 1; byNumber[number] != ""; number++ {
			group = append(group, byNumber[number])
		}
		if len(group) > 1 && len(group) == len(byNumber) {
			groups[prefix] = group
		}
	}
	return groups
}

// A few columns such as price1 and price2 are payload. They are a vector only with a usual prefix, or if they are many.
var dimensionPrefix = regexp.MustCompile(`(?i)^(|v|e|d|dim|emb|embedding|vec|vector|column)[_.]?$`)

const manyDimensions = 16

// dimensionGroups returns the groups of columns that look like a vector and are neither the ID nor named as payload, by
// their prefix.
func (l *layout) dimensionGroups(names []string) map[string][]string {
	groups := dimensionColumns(slices.DeleteFunc(slices.Clone(names), l.isFlagged))
	// Columns without names are numbered through, also those that are no dimensions.
	if nameless := slices.DeleteFunc(dimensionColumns(names)[""], l.isFlagged); len(nameless) > 1 {
		groups[""] = nameless
	}
	maps.DeleteFunc(groups, func(prefix string, group []string) bool {
		return len(group) < manyDimensions && !dimensionPrefix.MatchString(prefix)
	})
	return groups
}

// hasNumbers reports whether some column of a group has a number in a record.
func hasNumbers(record []field, group []string) bool {
	return slices.ContainsFunc(record, func(f field) bool {
		_, err := dimensionOf(f.value)
		return err == nil && slices.Contains(group, f.name)
	})
}

// isMatrix reports whether all columns are the dimensions of one vector, apart from the index that pandas writes without a
// name, from what follows a delimiter at the end of each line, and from numbered columns that are named as payload.
func (l *layout) isMatrix(names []string) bool {
	nameless := []string{unnamedColumn(0), unnamedColumn(len(names) - 1)}
	for prefix := range l.dimensionGroups(names) {
		group := dimensionColumns(names)[prefix]
		if !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(nameless, name) && !slices.Contains(group, name) }) {
			return true
		}
	}
	return false
}

// guessDimensions takes a group of columns as the vector, unless some look like IDs or classes.
func (l *layout) guessDimensions(prefix string, group []string) error {
	l.setDimensions(group)
	var odd []string
	positions, sign := oddColumns(l.vectorsOnly(), l.options)
	for _, at := range positions {
		odd = append(odd, group[at])
	}
	if odd == nil {
		l.takeDimensions(group)
		return nil
	}
	const most = 10
	shown := strings.Join(odd[:min(most, len(odd))], ",")
	if len(odd) > most {
		shown += ",…"
	}
	pattern := fmt.Sprintf("--vector-column '%s*'", prefix)
	return fmt.Errorf("the column %s of %s to %s has %s, so it can be IDs or classes; %s takes all these columns as the vector, "+
		"except those that you name with --id-column or --payload, as in %[5]s --payload %[1]s", shown, group[0], group[len(group)-1], sign, pattern)
}

func (l *layout) takeDimensions(columns []string) {
	if len(columns) > 0 {
		l.options.Note("taking the %d columns from %s to %s as the vector", len(columns), columns[0], columns[len(columns)-1])
		l.setDimensions(columns)
	}
}

func (l *layout) setDimensions(columns []string) {
	l.dimensions = map[string]int{}
	for i, name := range columns {
		l.dimensions[name] = i
	}
}

func (l *layout) isDimension(name string) bool {
	_, is := l.dimensions[name]
	return is
}

// dimensionOf reads the value of a column that is one dimension.
func dimensionOf(value any) (float32, error) {
	if c, is := value.(cell); is {
		return parseNumber(c.withDecimalPoint())
	}
	if text, is := rawNumber(value); is {
		return parseNumber(text)
	}
	v, err := denseOfList([]any{value})
	if err != nil {
		return 0, errors.New("it is not a number")
	}
	return v[0], nil
}
