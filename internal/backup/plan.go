package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/backup/catalog"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
)

// RestoreOptions say what to restore, and how.
type RestoreOptions struct {
	// ID names the backup. Without it, it is the newest usable one that ended before At; a zero At means now.
	ID         catalog.ID
	At         time.Time
	Identities archive.Identities
	// Collections are names in the backup; none means all.
	Collections []string
	Exclude     Patterns
	// Cluster is the source of the backup. Without it, the backups of the destination come first.
	Cluster string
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
	// Aliases are set when their collection is complete, or with SwitchAliases when all are.
	Aliases map[string]string
	// Kept are aliases of the backup that keep pointing elsewhere.
	Kept []string
	// Notes are warnings about the choice of the backup, and about what the restore leaves to do.
	Notes []string
	// Shrunk are warnings that matter only before the restore begins, so they are no part of its result.
	Shrunk []string

	options RestoreOptions
	server  string
	// scratch is true in a verification.
	scratch      bool
	fingerprints catalog.Fingerprints
}

// Target is a collection of the backup with its new name and replicas.
type Target struct {
	catalog.Collection
	As string
	// mark is what an earlier run of the same restore has left, or the mark to begin with.
	mark mark
	// Archived has the keys of the objects that the restore needs, and that cannot be read at once.
	Archived []string
	// damage names an object of it that is missing or archived.
	damage error
}

// Size returns the points and the bytes of one replica of the collection.
func (t Target) Size() (points, bytes int64) {
	for _, s := range t.Shards {
		points += s.Points.After
		bytes += s.Bytes()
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
	identity string
	peers    int
	single   bool
	versions []string
	// collections has the mark of each; it is zero unless a restore created the collection and has not ended.
	collections map[string]mark
	aliases     map[string]string
}

func (o RestoreOptions) wants(collection string) bool {
	named := len(o.Collections) == 0 || slices.Contains(o.Collections, collection)
	return named && !o.Exclude.Match(collection)
}

func (o RestoreOptions) newName(collection string) string {
	return strings.ReplaceAll(cmp.Or(o.As, "*"), "*", collection)
}

// Concerns reports whether the options mean a collection that has a name in the cluster, and another in the backup.
func (o RestoreOptions) Concerns(name, inBackup string) bool {
	if o.As == "" {
		return o.wants(name)
	}
	return o.wants(inBackup) && o.newName(inBackup) == name
}

// lacking returns the wanted collections that a partial backup lacks.
func (o RestoreOptions) lacking(contents catalog.Contents) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(contents.Failed)) {
		if o.wants(name) {
			names = append(names, name)
		}
	}
	return names
}

// Damage returns why some collections cannot be restored, or nil.
func (p Plan) Damage() (err error) {
	for _, t := range p.Collections {
		err = errors.Join(err, t.damage)
	}
	return err
}

// plan returns all reasons against a restore at once.
func (o RestoreOptions) plan(b catalog.Backup, contents catalog.Contents, to destination, parallel int) (Plan, error) {
	p := Plan{Backup: b, Aliases: map[string]string{}, options: o, server: to.versions[len(to.versions)-1]}
	var wrong []error
	for _, name := range o.Collections {
		if !contents.HasAll(name) {
			wrong = append(wrong, fmt.Errorf("the backup has no collection %s: name no alias; a dry run without --collections lists them", name))
		}
	}
	for _, c := range contents.Collections {
		if !o.wants(c.Name) {
			continue
		}
		t := o.target(b.ID, c, to)
		p.Collections = append(p.Collections, t)
		wrong = append(wrong, to.refuses(t))
		p.Notes = append(p.Notes, t.caveats(c)...)
	}
	if len(contents.Exclude) > 0 {
		p.Notes = append(p.Notes, fmt.Sprintf("the backup was taken without %v", contents.Exclude))
	}
	if lacks := o.lacking(contents); lacks != nil {
		p.Notes = append(p.Notes, fmt.Sprintf("the backup is partial: restore %v from an earlier one", lacks))
	}
	wrong = append(wrong, o.checkSelection(len(p.Collections)))
	wrong = append(wrong, p.planAliases(to))
	wrong = append(wrong, checkVersions(b.Server, to.versions), p.checkRoom(parallel))
	return p, errors.Join(wrong...)
}

// target returns a collection as it is restored, with the progress of an earlier run of the same restore.
func (o RestoreOptions) target(id catalog.ID, c catalog.Collection, to destination) Target {
	c.Config = collectionconfig.Creatable(c.Config)
	t := Target{Collection: withFactor(c, o.ReplicationFactor), As: o.newName(c.Name)}
	t.mark.restore = restore{Backup: id, Collection: c.Name, Factor: o.ReplicationFactor}
	if found := to.collections[t.As]; found.restore == t.mark.restore {
		t.mark = found
	}
	return t
}

// caveats say in what a restored collection may differ from that of the backup.
func (t Target) caveats(stored catalog.Collection) (notes []string) {
	if slices.ContainsFunc(stored.Shards, catalog.Shard.Unchecked) {
		notes = append(notes, fmt.Sprintf("the log of collection %s lacks evidence of its source, because an earlier release has "+
			"taken it: after a write that failed halfway, some points may differ", t.Name))
	}
	original := Target{Collection: withFactor(stored, 0)}
	if t.Replicas() < original.Replicas() {
		notes = append(notes, fmt.Sprintf("collection %s had %d replicas: raise its replication_factor and "+
			"write_consistency_factor again when you have the peers", t.As, original.Replicas()))
	}
	if changed := collectionconfig.Mismatches("", stored.Config, collectionconfig.Creatable(stored.Config)); changed != nil {
		notes = append(notes, fmt.Sprintf("Qdrant refuses some settings of collection %s in a new collection, so it builds "+
			"the graphs again with the nearest ones: %s", t.As, strings.Join(changed, ", ")))
	}
	return notes
}

// checkSelection returns an error if the options do not fit the number of collections that they select.
func (o RestoreOptions) checkSelection(collections int) error {
	if collections == 0 && len(o.Exclude) > 0 {
		return errors.New("--exclude leaves no collection")
	}
	oneName := o.As != "" && !strings.Contains(o.As, "*")
	if collections > 1 && (oneName || o.Alias != "") {
		return errors.New("--alias, and --as without a *, are for one collection: name it with --collections")
	}
	return nil
}

// refuses returns why the cluster cannot take a collection, or nil. A restore never overwrites a collection that it has
// not created itself.
func (d destination) refuses(t Target) error {
	found, exists := d.collections[t.As]
	foreign := exists && found.restore != t.mark.restore
	switch {
	case foreign && found.unfinished():
		return fmt.Errorf("collection %s is an unfinished restore of backup %s: "+
			"repeat that restore with the same options, or delete the collection with --abort", t.As, found.Backup)
	case foreign:
		return fmt.Errorf("collection %s exists: restore beside it with --as, leave it out with --exclude, or delete it", t.As)
	case d.aliases[t.As] != "":
		return fmt.Errorf("%s is an alias of collection %s: choose another name with --as", t.As, d.aliases[t.As])
	case t.Replicas() > d.peers:
		return fmt.Errorf("collection %s has %d replicas of a shard, and the number of peers is %d: "+
			"add peers, or set --replication-factor", t.Name, t.Replicas(), d.peers)
	case d.single && keyed(t.Collection):
		return fmt.Errorf("collection %s has shard keys, which need a server in cluster mode", t.Name)
	}
	_, _, err := layout(t.Collection)
	return err
}

func (p *Plan) planAliases(to destination) error {
	for _, t := range p.Collections {
		aliases := slices.Clone(t.Aliases)
		if p.options.Alias != "" {
			aliases = append(aliases, p.options.Alias)
		}
		for _, alias := range aliases {
			if err := p.planAlias(alias, t.As, to); err != nil {
				return err
			}
		}
	}
	return nil
}

// planAlias takes an alias away from another collection only if the operator has asked for that.
func (p *Plan) planAlias(alias, collection string, to destination) error {
	if alias == "" {
		return nil
	}
	_, isCollection := to.collections[alias]
	nameTaken := isCollection || alias == collection
	pointsElsewhere := to.aliases[alias] != "" && to.aliases[alias] != collection
	demanded := alias == p.options.Alias || p.options.SwitchAliases
	switch {
	case nameTaken && demanded:
		return fmt.Errorf("alias %s is the name of a collection: delete that one first", alias)
	case nameTaken, pointsElsewhere && !demanded:
		p.Kept = append(p.Kept, alias)
	default:
		p.Aliases[alias] = collection
	}
	return nil
}

// formerNames returns the names by which the replay of an erasure finds a restored collection. It returns nil if the
// collection gets its name and all its aliases back.
func (p Plan) formerNames(t Target) []string {
	losesAlias := slices.ContainsFunc(t.Aliases, func(alias string) bool { return p.Aliases[alias] != t.As })
	if t.As == t.Name && !losesAlias {
		return nil
	}
	names := slices.Concat([]string{t.Name}, t.Aliases, marks.FormerNames(t.Config))
	slices.Sort(names)
	return slices.Compact(names)
}

// checkVersions refuses a server that is older than the backup. A newer one opens its snapshots, also across several minor
// versions.
func checkVersions(backup string, servers []string) error {
	from := serverversion.Parse(backup)
	for _, server := range servers {
		if serverversion.Parse(server).Compare(from) < 0 {
			return fmt.Errorf("the backup is of Qdrant %s, and a server runs %s: restore into %s or a later version", backup, server, from)
		}
	}
	return nil
}

func (p Plan) checkRoom(parallel int) error {
	var need, largest, uploads int64
	for _, t := range p.Collections {
		var sizes []int64
		for _, s := range t.pending() {
			need += s.Bytes() * int64(s.Replicas)
			largest = max(largest, s.Bytes())
			sizes = append(sizes, s.Bytes())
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
