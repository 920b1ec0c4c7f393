package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/serverversion"
)

// RestoreOptions say what to restore, and how.
type RestoreOptions struct {
	// ID names the backup. Without it, it is the newest one that ended before At; a zero At means now.
	ID         catalog.ID
	At         time.Time
	Identities archive.Identities
	// Collections are names in the backup; none means all.
	Collections []string
	// As is the new name, in which * stands for the old one; empty means the old name.
	As string
	// Alias is a further alias for the one collection. With SwitchAliases, aliases that exist are pointed to the
	// restored collections.
	Alias         string
	SwitchAliases bool
	// ReplicationFactor replaces that of all collections and shard keys, unless it is 0.
	ReplicationFactor int
	// AcceptDifferences makes other counts, fingerprints and settings a warning. The hashes of objects must still match.
	AcceptDifferences bool
	// Free has the free bytes of each peer's data volume, and UploadRoom the size of its snapshots volume. Zero values
	// are not checked.
	Free       []int64
	UploadRoom int64
}

// Plan is what a restore will do.
type Plan struct {
	Backup      catalog.Backup
	Collections []Target
	// Aliases are set at the end. Kept are aliases of the backup that keep pointing elsewhere.
	Aliases map[string]string
	Kept    []string

	options      RestoreOptions
	server       string
	fingerprints catalog.Fingerprints
}

// Target is a collection of the backup with its new name and replicas.
type Target struct {
	catalog.Collection
	As string
	// mark is what an earlier run of the same restore has left, or the mark to begin with.
	mark mark
}

// Size returns the points and the bytes of one replica of the collection.
func (t Target) Size() (points, bytes int64) {
	for _, s := range t.Shards {
		points, bytes = points+s.Points.After, bytes+s.Object.Bytes
	}
	return points, bytes
}

// Replicas returns the highest number of replicas that a shard gets.
func (t Target) Replicas() (most int) {
	for _, s := range t.Shards {
		most = max(most, s.Replicas)
	}
	return most
}

// Done returns how many shards an earlier run has restored.
func (t Target) Done() int { return len(t.mark.Done) }

// destination is what a plan has to know about the cluster.
type destination struct {
	peers    int
	single   bool
	versions []string
	// collections has the mark of each; it is zero unless a restore created the collection and has not ended.
	collections map[string]mark
	aliases     map[string]string
}

// choose returns the backup that the options mean.
func (o RestoreOptions) choose(list catalog.Backups) (catalog.Backup, error) {
	b, found := list.Newest(func(b catalog.Backup) bool {
		return b.ID == o.ID || o.ID == "" && (o.At.IsZero() || !cmp.Or(b.Ended, b.Started).After(o.At))
	})
	switch {
	case o.ID != "" && !found:
		return b, fmt.Errorf("there is no backup %s: shepherd backups lists them", o.ID)
	case len(list) == 0:
		return b, errors.New("there is no backup: check the bucket and the prefix")
	case !found:
		return b, fmt.Errorf("there is no such backup: they go from %s to %s, and shepherd backups lists them", list[0].ID, list[len(list)-1].ID)
	}
	return b, nil
}

// plan returns all reasons against a restore at once.
func (o RestoreOptions) plan(b catalog.Backup, contents catalog.Contents, to destination, parallel int) (Plan, error) {
	p := Plan{Backup: b, Aliases: map[string]string{}, options: o, server: to.versions[len(to.versions)-1]}
	var wrong []error
	for _, name := range o.Collections {
		if !slices.ContainsFunc(contents.Collections, func(c catalog.Collection) bool { return c.Name == name }) {
			wrong = append(wrong, fmt.Errorf("the backup has no collection %s: a dry run without --collections lists them", name))
		}
	}
	for _, c := range contents.Collections {
		if len(o.Collections) > 0 && !slices.Contains(o.Collections, c.Name) {
			continue
		}
		t := Target{Collection: withFactor(creatable(c), o.ReplicationFactor), As: strings.ReplaceAll(cmp.Or(o.As, "*"), "*", c.Name)}
		t.mark.restore = restore{Backup: b.ID, Collection: c.Name, Factor: o.ReplicationFactor}
		if found := to.collections[t.As]; found.restore == t.mark.restore {
			t.mark = found
		}
		p.Collections, wrong = append(p.Collections, t), append(wrong, to.refuses(t))
	}
	if len(p.Collections) > 1 && (o.Alias != "" || o.As != "" && !strings.Contains(o.As, "*")) {
		wrong = append(wrong, errors.New("--alias, and --as without a *, are for one collection: name it with --collections"))
	}
	wrong = append(wrong, p.planAliases(to), checkVersions(b.Server, to.versions), p.checkRoom(parallel))
	return p, errors.Join(wrong...)
}

func (d destination) refuses(t Target) error {
	found, exists := d.collections[t.As]
	switch {
	case exists && found.restore != t.mark.restore && found.unfinished():
		return fmt.Errorf("collection %s is an unfinished restore of backup %s: repeat that restore with the same options, or delete the collection with --abort", t.As, found.Backup)
	case exists && found.restore != t.mark.restore:
		return fmt.Errorf("collection %s exists: restore beside it with --as, or delete it", t.As)
	case d.aliases[t.As] != "":
		return fmt.Errorf("%s is an alias of collection %s: choose another name with --as", t.As, d.aliases[t.As])
	case t.Replicas() > d.peers:
		return fmt.Errorf("collection %s has %d replicas of a shard, and the number of peers is %d: add peers, or set --replication-factor", t.Name, t.Replicas(), d.peers)
	case d.single && keyed(t.Collection):
		return fmt.Errorf("collection %s has shard keys, which need a server in cluster mode", t.Name)
	}
	_, _, err := layout(t.Collection)
	return err
}

func (p *Plan) planAliases(to destination) error {
	for _, t := range p.Collections {
		for _, alias := range append(slices.Clone(t.Aliases), p.options.Alias) {
			_, taken := to.collections[alias]
			switch {
			case alias == "":
			case (taken || alias == t.As) && (alias == p.options.Alias || p.options.SwitchAliases):
				return fmt.Errorf("alias %s is the name of a collection: delete that one first", alias)
			case taken || alias == t.As, cmp.Or(to.aliases[alias], t.As) != t.As && !p.options.SwitchAliases && alias != p.options.Alias:
				p.Kept = append(p.Kept, alias)
			default:
				p.Aliases[alias] = t.As
			}
		}
	}
	return nil
}

// checkVersions applies Qdrant's rule for snapshots: the same minor version, or the next.
func checkVersions(backup string, servers []string) error {
	from := serverversion.Parse(backup)
	for _, server := range servers {
		if to := serverversion.Parse(server); to.Compare(from) < 0 || to.Apart(from) {
			return fmt.Errorf("the backup is of Qdrant %s, and a server runs %s: restore into %s or the next minor version", backup, server, from)
		}
	}
	return nil
}

func (p Plan) checkRoom(parallel int) error {
	var need, largest, uploads int64
	for _, t := range p.Collections {
		var sizes []int64
		for _, s := range t.pending() {
			need, largest, sizes = need+s.Object.Bytes*int64(s.Replicas), max(largest, s.Object.Bytes), append(sizes, s.Object.Bytes)
		}
		slices.Sort(sizes)
		uploads = max(uploads, sum(sizes[max(0, len(sizes)-parallel):]))
	}
	if free := p.options.Free; len(free) > 0 {
		// The server spreads shards evenly whatever room a peer has. A tenth is for its optimizers.
		if each := max(largest, need/int64(len(free))) * 11 / 10; each > slices.Min(free) {
			return fmt.Errorf("each peer needs %s on its data volume, and one has %s free: grow the volumes, add peers, or restore less", Size(each), Size(slices.Min(free)))
		}
	}
	if room := p.options.UploadRoom; room > 0 && uploads > room {
		return fmt.Errorf("shards of %s pass through a snapshots volume at a time, and it has %s: grow it, or lower --parallel", Size(uploads), Size(room))
	}
	return nil
}

func (t Target) pending() []catalog.Shard {
	return slices.DeleteFunc(slices.Clone(t.Shards), func(s catalog.Shard) bool { return slices.Contains(t.mark.Done, s.ID) })
}

func sum(numbers []int64) (total int64) {
	for _, n := range numbers {
		total += n
	}
	return total
}

// Size returns a number of bytes for people.
func Size(bytes int64) string { return humanize.IBytes(uint64(max(0, bytes))) }
