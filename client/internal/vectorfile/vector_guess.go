package vectorfile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

var (
	wordStart = regexp.MustCompile(`(\p{Ll})(\p{Lu})`)
	// vectorWord is in the name of a column that says what it is, and notTheVector ends one that says something else.
	vectorWord   = regexp.MustCompile(`vector|embedding|(^|\PL)(vec|emb|embed|dense)s?(\PL|$)`)
	notTheVector = regexp.MustCompile(`\PL(ids?|shape|size|dims?|dimensions?|index|indices|norm|range|model)$`)
	// usualName is what libraries call a vector, and programs any list.
	usualName = regexp.MustCompile(`(?i)^(v|e|x|values|features?|encodings?|descriptors?|arr_\d+)$`)
)

func namesVector(name string) bool {
	words := strings.ToLower(wordStart.ReplaceAllString(name, "${1}_$2"))
	return vectorWord.MatchString(words) && !notTheVector.MatchString(words)
}

// listColumn describes a column that has lists of numbers in the first rows.
type listColumn struct {
	name string
	// length is that of the first list, and alike the number of the rows with a list of that length.
	length, alike int
	// first says that the first row has a list, and bare that the first list has no brackets.
	first, bare bool
	// rounded says that a number is too large for 32 bits to keep its last digit, as IDs and times are.
	rounded bool
	// fault is why a value that looks like a list cannot be read.
	fault error
}

// survey is what the first rows of a table have that can be the vector.
type survey struct {
	rows  int
	lists []*listColumn
	// groups are the columns of dimensions by their prefix, and numeric the prefixes of those that have a number.
	groups  map[string][]string
	numeric map[string]bool
}

const surveyRows = 32

// guess is the vector that the first opening of a file has found, which spares the next one its look at the rows.
type guess struct {
	checked    bool
	vector     string
	dimensions map[string]int
}

// guessVector takes the only candidate for the vector, if its values fit: a column of lists of numbers, or a group of
// columns with one for each dimension.
func (l *layout) guessVector(names []string) error {
	s, err := l.survey(names)
	if err != nil {
		return err
	}
	lists := s.candidates()
	if len(lists)+len(s.groups) > 1 {
		maps.DeleteFunc(s.groups, func(prefix string, _ []string) bool { return !s.numeric[prefix] })
	}
	var candidates []string
	for _, list := range lists {
		candidates = append(candidates, list.name)
	}
	for prefix := range s.groups {
		candidates = append(candidates, "'"+prefix+"*'")
	}
	slices.Sort(candidates)
	if len(candidates) > 1 {
		return fmt.Errorf("each of the columns %s can be the vector; name one with --vector-column", strings.Join(candidates, ", "))
	}
	for prefix, group := range s.groups {
		return l.guessDimensions(prefix, group)
	}
	if len(lists) == 1 {
		return l.guessList(lists[0], s.rows)
	}
	return l.explainLists(s.lists)
}

func (l *layout) guessList(list *listColumn, rows int) error {
	if list.length == 0 {
		return list.unreadable()
	}
	if doubt := list.doubt(rows); doubt != "" {
		return list.refuse(doubt)
	}
	l.vector = list.name
	// An array of NumPy may be several that were stacked.
	if _, isArray := l.table.(*npzFile); isArray && !namesVector(list.name) {
		if err := checkArray(l.vectorsOnly(), l.options, list.name); err != nil {
			return err
		}
	}
	l.options.Note("taking the column %s as the vector", l.vector)
	return nil
}

// explainLists names a column that comes near to a vector in a table without a candidate.
func (l *layout) explainLists(lists []*listColumn) error {
	if l.options.OptionalVector || len(lists) == 0 {
		return nil
	}
	if lists[0].length == 0 {
		return lists[0].unreadable()
	}
	return lists[0].refuse(lists[0].doubt(0))
}

func (c *listColumn) unreadable() error {
	return fmt.Errorf("the column %s cannot be read as the vector: %w; if it is none, set --vector-column or --embed, or for --update --payload", c.name, c.fault)
}

func (c *listColumn) refuse(doubt string) error {
	return fmt.Errorf("the column %s %s; if it is the vector, set --vector-column %[1]s; "+
		"if not, the rows lack their vectors: compute them with --embed, or for --update name the column with --payload", c.name, doubt)
}

// doubt returns why the only list of so many rows may be something else than their vector, or "".
func (c *listColumn) doubt(rows int) string {
	switch {
	case namesVector(c.name):
		return ""
	case !c.isPlausible():
		return fmt.Sprintf("has only %d numbers, and no usual name of a vector", c.length)
	case 2*c.alike <= rows:
		return fmt.Sprintf("has %d numbers in only %d of the first %d rows", c.length, c.alike, rows)
	case c.rounded:
		return "has numbers as large as IDs or times"
	}
	return ""
}

func (c *listColumn) isPlausible() bool {
	isUsual := usualName.MatchString(c.name) && c.length > 0 && !c.bare
	return isUsual || namesVector(c.name) || c.length >= manyDimensions
}

// candidates returns the lists of the first row. Other columns count only if they say more for themselves than those:
// numbers without brackets are often something else, and so is a list that the first row lacks.
func (s *survey) candidates() []*listColumn {
	evident := func(c *listColumn) bool { return c.first && !c.bare }
	named := slices.ContainsFunc(s.lists, func(c *listColumn) bool { return evident(c) && namesVector(c.name) })
	plausible := len(s.numeric) > 0 || slices.ContainsFunc(s.lists, func(c *listColumn) bool { return evident(c) && c.isPlausible() })
	return slices.DeleteFunc(slices.Clone(s.lists), func(c *listColumn) bool {
		saysMore := !named && namesVector(c.name) || !plausible && c.isPlausible()
		return !evident(c) && !saysMore
	})
}

// survey reads until the rows leave no doubt, which most first rows do.
func (l *layout) survey(names []string) (*survey, error) {
	s := &survey{groups: l.dimensionGroups(names), numeric: map[string]bool{}}
	for record, err := range l.firstRecords(surveyRows) {
		if err != nil {
			return nil, err
		}
		for prefix, group := range s.groups {
			if hasNumbers(record, group) {
				s.numeric[prefix] = true
			}
		}
		for _, f := range record {
			if !l.isFlagged(f.name) {
				s.add(f)
			}
		}
		s.rows++
		lists := s.candidates()
		named := slices.ContainsFunc(lists, func(c *listColumn) bool { return c.length > 0 && namesVector(c.name) })
		if named || len(s.numeric) > 0 || l.options.OptionalVector && len(lists) == 0 {
			break
		}
	}
	return s, nil
}

func (s *survey) add(f field) {
	v, err := denseOf(f.value)
	beginsLikeVector := err != nil && !errors.Is(err, errNoVector)
	faulty := errors.Is(err, errQuotedNumber) || beginsLikeVector && namesVector(f.name)
	if len(v) == 0 && !faulty {
		return
	}
	at := slices.IndexFunc(s.lists, func(c *listColumn) bool { return c.name == f.name })
	if at < 0 {
		at, s.lists = len(s.lists), append(s.lists, &listColumn{name: f.name, fault: err})
	}
	s.lists[at].add(v, isBare(f.value), s.rows == 0)
}

func (c *listColumn) add(v []float32, bare, first bool) {
	const exact = 1 << 24
	if len(v) == 0 {
		return
	}
	if c.length == 0 {
		c.length, c.bare, c.first = len(v), bare, first
	}
	if len(v) == c.length {
		c.alike++
	}
	c.rounded = c.rounded || slices.Max(v) > exact
}

// vectorsOnly returns the table without its IDs and payload, for a look at the values.
func (l *layout) vectorsOnly() *layout {
	only := *l
	only.id, only.options.Number, only.options.Payload = "", true, []string{}
	return &only
}

// checkArray refuses an array of NumPy with a column of IDs or classes. flag is the --vector-column that takes it as it is.
func checkArray(array source, o Options, flag string) error {
	positions, sign := oddColumns(array, o)
	if len(positions) == 0 {
		return nil
	}
	return fmt.Errorf("column %d of the array has %s, so it can be IDs or classes; remove it with numpy.delete(array, %[1]d, axis=1), "+
		"or take all columns as the vector with --vector-column %[3]s", positions[0], sign, flag)
}
