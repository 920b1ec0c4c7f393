// Package retention decides which backups expire. It calls nobody. In doubt nothing expires: storage costs less than
// the last good backup.
package retention

import (
	"fmt"
	"slices"
	"time"
)

// Policy says what to keep. A backup stays if any rule keeps it. The newest one and the newest verified one always stay.
type Policy struct {
	// Within keeps all backups of this age or less.
	Within time.Duration
	// Last keeps so many of the newest backups. Daily and Weekly keep the newest backup of each of so many days and ISO
	// weeks that have one, in UTC. Backups with a problem do not count.
	Last, Daily, Weekly int
	// StaleAfter is the age of the newest backup from which on nothing expires.
	StaleAfter time.Duration
	// MaxShrink is the percentage of points that the newest backup may have less than an earlier one.
	MaxShrink int
}

// Backup is a finished backup.
type Backup struct {
	ID     string
	At     time.Time
	Points int64
	// Problem says what is wrong with it. Verified: it was restored once, even if it has a problem now.
	Problem  string
	Verified bool
	// Accepted: a person says that earlier backups rightly have more points.
	Accepted bool
	// Unknown: its manifest cannot be trusted, perhaps only because the keys have changed. It never expires.
	Unknown bool
	// Partial: it lacks collections, so it never takes the place of a backup that has all.
	Partial bool
	// Cluster is its source; empty if that is not known.
	Cluster string
	// Copied is set for a backup of a standby. It is the time of its copy, which is zero if it is unknown.
	Copied *time.Time
}

// Doubt is the reason for which nothing expires.
type Doubt struct {
	// Rule is "clock", "stale", "damaged" or "shrink".
	Rule, Text string
}

func (d *Doubt) Error() string { return fmt.Sprintf("nothing is pruned (rule %q): %s", d.Rule, d.Text) }

// maxSkew is how far clocks may disagree.
const maxSkew = 5 * time.Minute

// Expired returns the IDs of the backups that no rule keeps, or a *Doubt. Backups are in order of time, the oldest first.
// skew is how far now is ahead of the clock of the store.
func (p Policy) Expired(backups []Backup, now time.Time, skew time.Duration) ([]string, error) {
	whole := where(backups, func(b Backup) bool { return !b.Partial })
	if len(whole) == 0 && len(backups) > 0 {
		return nil, &Doubt{"stale", "all backups are partial; repair or exclude the collections that fail, and take a new one"}
	}
	if doubt := p.doubt(whole, now, skew); doubt != nil {
		return nil, doubt
	}
	ofWhole, ofAll := sparingAcceptance(whole, p.unkept(whole, now)), p.unkept(backups, now)
	var expired []string
	for _, b := range backups {
		// Until a whole backup follows, each partial one may have the newest copy of a collection.
		if slices.Contains(ofWhole, b.ID) || b.Partial && slices.Contains(ofAll, b.ID) && b.At.Before(whole[len(whole)-1].At) {
			expired = append(expired, b.ID)
		}
	}
	return expired, nil
}

func where(backups []Backup, meets func(Backup) bool) []Backup {
	return slices.DeleteFunc(slices.Clone(backups), func(b Backup) bool { return !meets(b) })
}

// unkept returns the IDs of the backups that no rule keeps.
func (p Policy) unkept(backups []Backup, now time.Time) (expired []string) {
	last, days, weeks := quota{left: max(1, p.Last)}, quota{left: p.Daily}, quota{left: p.Weekly}
	// A verification may fail for a reason of its own, so the newest backup that ever passed stays too.
	verified, onceVerified := quota{left: 1}, quota{left: 1}
	for _, b := range slices.Backward(backups) {
		good, at := b.Problem == "", b.At.UTC()
		rules := []bool{
			b.Unknown,
			now.Sub(at) <= p.Within,
			good && last.takes(b.ID),
			good && days.takes(at.Format(time.DateOnly)),
			good && weeks.takes(fmt.Sprint(at.ISOWeek())),
			good && b.Verified && verified.takes(b.ID),
			b.Verified && onceVerified.takes(b.ID),
		}
		if !slices.Contains(rules, true) {
			expired = append(expired, b.ID)
		}
	}
	slices.Reverse(expired)
	return expired
}

// sparingAcceptance keeps the backup with the latest acceptance as long as an earlier one stays. Without it, the same
// shrink would be a doubt again.
func sparingAcceptance(backups []Backup, expired []string) []string {
	i := lastAccepted(backups)
	if at := slices.IndexFunc(expired, func(id string) bool { return id == backups[i].ID }); at >= 0 && at < i {
		return slices.Delete(expired, at, at+1)
	}
	return expired
}

// lastAccepted returns the index of the newest accepted backup, or 0.
func lastAccepted(backups []Backup) int {
	for i, b := range slices.Backward(backups) {
		if b.Accepted {
			return i
		}
	}
	return 0
}

// quota keeps the first backup that it sees of each period, for so many periods.
type quota struct {
	left   int
	period string
}

func (q *quota) takes(period string) bool {
	if q.left <= 0 || period == q.period {
		return false
	}
	q.left, q.period = q.left-1, period
	return true
}

func (p Policy) doubt(backups []Backup, now time.Time, skew time.Duration) *Doubt {
	if skew.Abs() > maxSkew {
		return &Doubt{"clock", fmt.Sprintf("the clocks of this machine and of the store differ by %s; set the wrong one", skew.Abs())}
	}
	if len(backups) == 0 {
		return nil
	}
	newest := backups[len(backups)-1]
	switch age := now.Sub(newest.At); {
	case age < -maxSkew:
		return &Doubt{"clock", fmt.Sprintf("%s is from the future; set the clocks, and delete it if its time is wrong", newest.ID)}
	case age > p.StaleAfter:
		return &Doubt{"stale", fmt.Sprintf("the newest backup, %s, is %s old; take a new one", newest.ID, age.Round(time.Minute))}
	case newest.Copied != nil && now.Sub(*newest.Copied) > p.StaleAfter:
		return &Doubt{"stale", "the newest backup, " + newest.ID + ", is of a standby whose copy is too old or of an " +
			"unknown time; see shepherd standby status, and take a new one"}
	case newest.Problem != "":
		return &Doubt{"damaged", fmt.Sprintf("the newest backup, %s, has a problem (%s); take a new one", newest.ID, newest.Problem)}
	}
	// Not only the one before: a day later, two backups of a wiped cluster would agree.
	for _, b := range backups[lastAccepted(backups):] {
		if 100*float64(b.Points-newest.Points) > float64(p.MaxShrink)*float64(b.Points) {
			return &Doubt{"shrink", fmt.Sprintf("%s has %d points, but %s had %d; if that is right, prune with --accept-shrink %[1]s", newest.ID, newest.Points, b.ID, b.Points)}
		}
	}
	return nil
}
