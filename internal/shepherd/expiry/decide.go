package expiry

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// This file decides which points a run selects, and whether it may delete them.

const defaultMaxPercent = 25

// ErrRefused means that a run deletes nothing until an operator acts.
var ErrRefused = errors.New("nothing is deleted")

// maxPercent returns the share of a collection that one run may delete. An override that is not 0 comes first.
func maxPercent(policy declaration.Retention, override float64) float64 {
	switch {
	case override != 0:
		return override
	case policy.MaxPercent != nil:
		return *policy.MaxPercent
	default:
		return defaultMaxPercent
	}
}

// mayDelete reports whether a run deletes the expired points that it has counted. The limit guards against a wrong
// duration, wrong dates and a wrong clock. A dry run is refused in the same way.
func (r Result) mayDelete(maxPercent float64, dryRun bool) (bool, error) {
	// The total may be an estimate below the expired points, so a limit of 100 is not compared with it.
	limited := maxPercent < 100
	tooMany := 100*float64(r.Expired) > maxPercent*float64(r.Points)
	if limited && tooMany {
		return false, fmt.Errorf("%w, because %d of %d points have expired, more than maxPercent (%v); "+
			"if that is right, run shepherd expire --collection %s --max-percent 100",
			ErrRefused, r.Expired, r.Points, maxPercent, r.declaredName())
	}
	return r.Expired > 0 && !dryRun, nil
}

// ageFilters returns the filters for the points that are older than a cutoff, and for those without a valid date.
func ageFilters(field string, indexType any, cutoff time.Time) (expired, undated clusterapi.Object) {
	if declaration.HoldsUnixTimes(indexType) {
		return unixAgeFilters(field, cutoff)
	}
	// A date up to 1970 is an unset time, or has a year of two digits.
	old := clusterapi.Object{"key": field, "range": clusterapi.Object{"gt": time.Unix(0, 0).UTC(), "lt": cutoff}}
	young := clusterapi.Object{"key": field, "range": clusterapi.Object{"gte": cutoff}}
	// The field may be an array, in which one young date keeps the point.
	return clusterapi.Object{"must": old, "must_not": young}, clusterapi.Object{"must_not": []any{old, young}}
}

// The size of a Unix time tells its unit. Seconds begin in 1973, and milliseconds in 2001, so that the year 9999 in
// seconds is no past time in milliseconds. Numbers outside are no dates.
const (
	firstSeconds      int64 = 1e8
	firstMilliseconds int64 = 1e12
	endOfMilliseconds int64 = 1e15
)

func unixAgeFilters(field string, cutoff time.Time) (expired, undated clusterapi.Object) {
	between := func(from, below int64) clusterapi.Object {
		return clusterapi.Object{"key": field, "range": clusterapi.Object{"gte": from, "lt": below}}
	}
	seconds := max(cutoff.Unix(), firstSeconds)
	milliseconds := max(cutoff.UnixMilli(), firstMilliseconds)
	old := []any{between(firstSeconds, seconds), between(firstMilliseconds, milliseconds)}
	young := []any{between(seconds, firstMilliseconds), between(milliseconds, endOfMilliseconds)}
	return clusterapi.Object{"should": old, "must_not": young}, clusterapi.Object{"must_not": between(firstSeconds, endOfMilliseconds)}
}

// leftBehind returns a problem for each alias that has moved from a collection with a retention to one without.
func leftBehind(file declaration.File, names Names) (problems []error) {
	aliases := names.Aliases
	declared := policies(file)
	retained := map[string]bool{}
	for name := range declared {
		retained[cmp.Or(aliases[name], name)] = true
	}
	for _, alias := range slices.Sorted(maps.Keys(aliases)) {
		former := []string{file.Aliases.Valid[alias].Collection, aliases[alias+marks.PreviousSuffix]}
		former = append(former, names.Former[aliases[alias]]...)
		i := slices.IndexFunc(former, func(name string) bool { return file.Collections.Valid[name].Retention != nil })
		if i >= 0 && !retained[aliases[alias]] {
			problems = append(problems, fmt.Errorf("collections.%s.retention: alias %s has moved to %s, whose points never expire; "+
				"declare the retention as aliases.%[2]s.retention, with movable: true", former[i], alias, aliases[alias]))
		}
	}
	return problems
}

var errHiding = errors.New("hides points until they are indexed, because of prevent_unoptimized")

// CheckFields returns an error if an erasure has found nothing, and no collection knows all its fields. That is a misspelled
// field, whereas a subject without points is no error.
func CheckFields(outcomes []Outcome) error {
	var unseen []string
	for _, o := range outcomes {
		knowsAll := !o.Empty && len(o.Unseen) == 0
		if o.Points > 0 || knowsAll {
			return nil
		}
		if !o.Empty {
			unseen = o.Unseen
		}
	}
	if unseen == nil {
		return nil
	}
	return fmt.Errorf("no point has the field %s; check its name, and write the whole path, such as metadata.user", unseen[0])
}

// filter selects no point but the subject's, and may miss some. It is nil if several conditions lead through arrays,
// because the server would let different elements meet them.
func (e Erasure) filter(c collection) clusterapi.Object {
	throughArrays := 0
	for field := range e.Where {
		if slices.Contains(payloadpath.Parse(field), payloadpath.AnyElement) {
			throughArrays++
		}
	}
	if throughArrays > 1 {
		return nil
	}
	var all []clusterapi.Object
	for _, field := range slices.Sorted(maps.Keys(e.Where)) {
		var either []clusterapi.Object
		for _, value := range valuesFor(e.Where[field], c.strict, c.indexType(field)) {
			either = append(either, clusterapi.Object{"key": field, "match": clusterapi.Object{"value": value}})
		}
		all = append(all, clusterapi.Object{"should": either})
	}
	return clusterapi.Object{"must": all}
}

// valuesFor returns the JSON values that a text of the command line stands for. 42 is both a text and a number, unless
// strict mode allows only the type of the field's index.
func valuesFor(text string, strict collectionconfig.Strict, indexType any) []any {
	number, err := strconv.ParseInt(text, 10, 64)
	isNumber := err == nil && strconv.FormatInt(number, 10) == text
	switch {
	case isNumber && strict.AllowsUnindexedFilters():
		return []any{text, number}
	case isNumber && indexType == "integer":
		return []any{number}
	default:
		return []any{text}
	}
}
