package retention

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/propertytest"
)

const day = 24 * time.Hour

var monday = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

func without(backups []Backup, ids []string) []Backup {
	return slices.DeleteFunc(slices.Clone(backups), func(b Backup) bool { return slices.Contains(ids, b.ID) })
}

func TestRules(t *testing.T) {
	t.Parallel()
	var backups []Backup // two a day, until Wednesday, 21 January
	for i := range 34 {
		at := monday.Add(time.Duration(i) * 12 * time.Hour)
		backups = append(backups, Backup{ID: at.Format("02T15"), At: at})
	}
	backups[31].Problem = "it is damaged"
	for want, policy := range map[string]Policy{
		"[21T12]":             {},
		"[20T12 21T00 21T12]": {Within: day},
		"[20T00 21T00 21T12]": {Last: 3},
		"[19T12 20T00 21T12]": {Daily: 3},
		"[11T12 18T12 21T12]": {Weekly: 5},
	} {
		expired, err := policy.Expired(backups, backups[33].At, 0)
		require.NoError(t, err)
		var kept []string
		for _, b := range without(backups, expired) {
			kept = append(kept, b.ID)
		}
		assert.Equal(t, want, fmt.Sprint(kept), "%+v", policy)
	}
}

// TestRandomHistories prunes every day for three months, in which backups fail, rot and shrink, and clocks go wrong.
func TestRandomHistories(t *testing.T) {
	t.Parallel()
	doubts, deleted := map[string]int{}, 0
	check := func(t *rapid.T) {
		number := func(most int) int { return rapid.IntRange(0, most).Draw(t, "") }
		p := Policy{Within: time.Duration(number(30)) * day, Last: number(3), Daily: number(7), Weekly: number(4), StaleAfter: 30 * time.Hour, MaxShrink: 50}
		var backups []Backup
		points, wiped := int64(1<<40), false
		for now := monday; now.Before(monday.Add(90 * day)); now = now.Add(day) {
			event, skew := number(12), time.Duration(0)
			if event == 7 && len(backups) > 0 && points > 0 {
				points, wiped = points/4, true
			}
			if event < 10 || len(backups) == 0 {
				backups = append(backups, Backup{ID: now.Format(time.DateOnly), At: now, Points: points, Verified: event == 3})
			}
			newest := &backups[len(backups)-1]
			switch event {
			case 4:
				backups[number(len(backups)-1)].Problem = "it is damaged"
			case 2:
				newest.Accepted, wiped = true, false
			case 6:
				skew = time.Duration(2*number(1)-1) * day
			}

			expired, err := p.Expired(backups, now.Add(skew), skew)

			doubt, doubtful := errors.AsType[*Doubt](err)
			require.Equal(t, wiped || skew != 0 || newest.Problem != "" || now.Sub(newest.At) > p.StaleAfter, doubtful, "%v", err)
			if doubtful {
				doubts[doubt.Rule]++
				require.Empty(t, expired)
				continue
			}
			verified, old := "", 0
			for _, b := range backups {
				if b.Verified && b.Problem == "" {
					verified = b.ID
				}
				if now.Sub(b.At) <= p.Within {
					require.NotContains(t, expired, b.ID)
				} else {
					old++
				}
			}
			require.NotContains(t, expired, verified)
			require.NotContains(t, expired, newest.ID)
			require.LessOrEqual(t, old-len(expired), max(1, p.Last)+p.Daily+p.Weekly+3, "the store does not grow for ever")
			backups, deleted = without(backups, expired), deleted+len(expired)
		}
	}
	propertytest.Fixed(t, 40, check)
	assert.Len(t, doubts, 4, "%v", doubts)
	assert.Greater(t, deleted, 1000)
	rapid.Check(t, check)
}

func TestPartialBackupsAndClusters(t *testing.T) {
	t.Parallel()
	// A history has a backup each day: a letter is its cluster, - is none, and a capital is a partial one.
	for history, want := range map[string]string{
		"aaaa": "[0 1]", "aaAAA": "[]", "aAAa": "[1]", "AAAA": "[]",
		"abbbb": "[1 2]", "---aa": "[0 1 2]", "---aab": "[0 1]", "-a-a-aa": "[0 1 3]",
	} {
		var backups []Backup
		for i, letter := range history {
			cluster := strings.Trim(strings.ToLower(string(letter)), "-")
			backups = append(backups, Backup{ID: fmt.Sprint(i), At: monday.AddDate(0, 0, i), Cluster: cluster, Partial: letter == 'A'})
		}
		expired, _ := Policy{Last: 2, StaleAfter: 30 * day}.ExpiredByCluster(backups, monday.AddDate(0, 0, len(history)), 0)
		var ids []string
		for _, b := range expired {
			ids = append(ids, b.ID)
		}
		assert.Equal(t, want, fmt.Sprint(ids), history)
	}
}
