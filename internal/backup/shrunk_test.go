package backup

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
)

// pastBackups are written as their cluster and the points of the collections c and d, the oldest first.
func pastBackups(t *testing.T, text string) (list catalog.Backups, read contentsOf) {
	t.Helper()
	contents := map[catalog.ID]catalog.Contents{}
	for i, words := range strings.Split(text, ",") {
		b, has := backupWithPoints(t, i, strings.Fields(words))
		b.Started = time.Unix(int64(i), 0)
		b.Missing = strings.HasSuffix(words, "damaged")
		list = append(list, b)
		if !strings.HasSuffix(words, "unreadable") {
			contents[b.ID] = has
		}
	}
	return list, func(b catalog.Backup) catalog.Contents { return contents[b.ID] }
}

func TestARestoreWarnsOfACollectionThatHasLostHalfOfItsPoints(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ backups, names string }{
		"an accident":                   {"a 100 5,a 100 5,a 10 5", "1"},
		"two backups after it":          {"a 100 5,a 10 5,a 15 5", "0"},
		"beside a large collection":     {"a 100 9000,a 50 9000", "0"},
		"a second accident":             {"a 100 5,a 10 5,a 100 5,a 10 5", "2"},
		"the last good one is damaged":  {"a 100 5,a 100 5 damaged,a 10 5", "0"},
		"it cannot be read":             {"a 100 5,a 100 5 unreadable,a 10 5", "0"},
		"less than half is lost":        {"a 100 5,a 51 5", ""},
		"the points are back":           {"a 100 5,a 10 5,a 100 5", ""},
		"it was always empty":           {"a 0 5,a 0 5", ""},
		"another collection has shrunk": {"a 100 100,a 100 5", ""},
		"another cluster had more":      {"b 100 5,a 10 5", ""},
	} {
		list, read := pastBackups(t, c.backups)
		newest := list[len(list)-1]
		p := Plan{Backup: newest, Collections: []Target{{Collection: read(newest).Collections[0]}}}
		_, named, _ := strings.Cut(strings.Join(p.shrunk(list, read), "\n"), "--backup ")
		assert.Equal(t, c.names, named, name)
	}
}

func TestARestoreOfAnAliasNamesItsCollection(t *testing.T) {
	t.Parallel()
	list, read := pastBackups(t, "a 10 5,a 100 5")
	read(list[1]).Collections[0] = catalog.Collection{Name: "c-restored", Aliases: []string{"c"}}
	notes := RestoreOptions{Collections: []string{"c"}}.lastBackupsOf(list, list[1], read)
	assert.Equal(t, []string{"c is an alias in this backup: use --collections c-restored"}, notes)
}
