package standby

import (
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// notes say what makes the copy of a collection costly.
type notes struct {
	options *Options
	// whyWhole is empty if the collection follows its logs, which keep retainedMiB.
	whyWhole    string
	retainedMiB int
}

// shortLog is less than two minutes of 1,000 points a second with 384 dimensions, on three shards.
const shortLog = 64

func (c *cycle) notesOn(copied *collection) notes {
	config := c.primary.config(copied.name)
	n := notes{options: &c.Options}
	n.whyWhole = whyWhole(config, c.unreadableLogs, collectionconfig.HidesUnindexed(config), copied.requiresTenant.Load())
	if copied.name != marks.TokenCollection {
		n.retainedMiB = collectionconfig.RetainedMiB(config)
	}
	return n
}

// texts takes the cost of the last whole copies of all shards.
func (n notes) texts(last wholeCost) []string {
	switch {
	case n.whyWhole != "":
		return n.ofWholeCopies(last)
	case last.outrun:
		return []string{fmt.Sprintf("a whole copy takes longer than the %d MiB of its write-ahead log last, so it is repeated until the writes slow down; "+
			"only a new collection gets a higher wal.retainClosed", n.retainedMiB)}
	case n.retainedMiB > 0 && n.retainedMiB <= shortLog:
		return []string{fmt.Sprintf("its write-ahead log keeps only %d MiB for each shard, so a short outage under load costs a whole copy; "+
			"only a new collection gets a higher wal.retainClosed", n.retainedMiB)}
	}
	return nil
}

func (n notes) ofWholeCopies(last wholeCost) []string {
	texts := []string{"each shard is copied whole when it has changed, because " + n.whyWhole}
	if last.bytes == 0 {
		return texts
	}
	round := max(n.options.WholeEvery+last.took, n.options.timeFor(last.bytes), time.Second)
	texts[0] += fmt.Sprintf("; that is %.1f MiB for all shards, or up to %.1f GiB a day", float64(last.bytes)/(1<<20),
		float64(last.bytes)/(1<<30)*float64(24*time.Hour)/float64(round))
	if oldest := round + last.took; oldest > n.options.RPO {
		texts = append(texts, fmt.Sprintf("standby.rpo of %s cannot be met while it is written to, because its copy gets %s old",
			n.options.RPO, oldest.Round(time.Second)))
	}
	return texts
}
