package command

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/qdrant/go-client/qdrant"
	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/metadata"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// migrating holds the flags of the subcommand.
type migrating struct {
	otherCluster
	consent
	shards, replicas, pageSize int
	onlyPlan, noAliases        bool
	keepSettings               bool
	rounding                   rounding
	output                     string
}

func migrateCommand(p Process) *cobra.Command {
	m := &migrating{}
	cmd := command(p, "migrate [COLLECTION...] --to ADDRESS", "Move all collections to another cluster, and compare both sides", cobra.ArbitraryArgs, m.define, m.run)
	cmd.Long = "Copy all collections of the cluster at --target, or the named ones, to the cluster at --to, with their payload indexes, shard keys\n" +
		"and aliases. The source needs Qdrant 1.7 or later, and is only read. If the command stops, run it again to continue.\n\n" +
		"Once the copies are finished, the command compares all points, and prints what it would change. With --yes it writes what differs.\n" +
		"So copy under load, pause the writers, run it again with --delete --yes, and switch. The exit code is 1 if differences remain."
	return cmd
}

func (m *migrating) define(f *commandline.Set) {
	m.otherCluster.define(f, "it receives the copies")
	f.Require("to")
	m.rounding.define(f)
	f.BoolVar(&m.onlyPlan, "plan", false, "compare and print the plan; differences are no failure. It changes no data, but can create an empty collection for a moment")
	f.BoolVar(&m.yes, "yes", false, "change finished copies; after the switch, that undoes the new writes of applications")
	f.BoolVar(&m.deleteSurplus, "delete", false, "delete the points that the source lacks, from the collections that this command has created from it")
	f.BoolVar(&m.intoExisting, "into-existing", false, "also write into collections that this command has not created from this address; with --yes, an empty one becomes a copy")
	f.BoolVar(&m.noAliases, "no-aliases", false, "leave the aliases behind")
	f.BoolVar(&m.keepSettings, "keep-settings", false, "new collections: also keep the settings that equal Qdrant's defaults, and take no quantization of the other cluster")
	f.IntVar(&m.shards, "shards", 0, "new collections: number of shards; 0 uses the default of the other cluster")
	f.IntVar(&m.replicas, "replication-factor", 0, "new collections: number of replicas of each shard; 0 uses the default of the other cluster")
	f.IntVar(&m.pageSize, "page-size", pairPage, "most points in a request that reads; large ones come in smaller pages")
	f.StringVar(&m.output, "output", "text", "text or json, of the result")
}

func (m *migrating) check(s *settings) error {
	if m.pageSize < 1 || m.shards < 0 || m.replicas < 0 {
		return commandline.Usage("--page-size must be positive, and --shards and --replication-factor must not be negative")
	}
	if m.target == s.connection.Target {
		return commandline.Usage("--target and --to are the same cluster")
	}
	if err := checkOutput(m.output); err != nil {
		return err
	}
	return m.otherCluster.check(s.flags)
}

func (m *migrating) run(ctx context.Context, s *settings, names []string) (err error) {
	if err := m.check(s); err != nil {
		return err
	}
	source, err := s.connectToSource(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	target, err := m.connectOther(ctx, s)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()

	run := &migration{migrating: m, s: s, source: source, destination: target}
	if !m.keepSettings {
		version, err := serverVersion(ctx, source)
		if err != nil {
			return err
		}
		run.defaults = qdrantDefaults(version)
	}
	return withIDFiles(func(files *idFiles) error {
		run.files = files
		if err := run.prepare(ctx, names); err != nil {
			return fmt.Errorf("%w; nothing was changed", err)
		}
		return run.execute(ctx)
	})
}

// migration is a run of the subcommand.
type migration struct {
	*migrating
	s                                 *settings
	source, destination               *vector.DB
	files                             *idFiles
	sourceAliases, destinationAliases map[string]string
	destinationCollections            []string
	pairs                             []*migratedPair
	// leftovers are the copies and aliases that the source no longer has.
	leftovers []string
	// defaults are the settings that a new copy leaves to the destination; nil keeps all.
	defaults *qdrant.CreateCollection
}

// prepare makes the plan, and changes no collection of either side.
func (m *migration) prepare(ctx context.Context, names []string) error {
	available, err := m.source.Collections(ctx)
	if err != nil {
		return fmt.Errorf("at the source: %w", err)
	}
	chosen, err := chooseCollections(names, available)
	if err != nil {
		return err
	}
	if err := m.readNames(ctx); err != nil {
		return err
	}
	for _, name := range chosen {
		p, err := m.openPair(ctx, name)
		if err != nil {
			return err
		}
		p.plan.named = len(names) > 0
		m.pairs = append(m.pairs, p)
	}
	if err := m.checkDistinct(ctx); err != nil {
		return err
	}
	if len(names) == 0 {
		if err := m.findLeftovers(ctx, available); err != nil {
			return fmt.Errorf("at the destination: %w", err)
		}
	}
	for _, p := range m.pairs {
		m.findLeftoverAliases(p.plan)
		if p.plan.State.needsCopy() {
			continue
		}
		if err := p.survey(ctx); err != nil {
			return err
		}
	}
	return nil
}

// readNames reads the aliases, and the collections that they must not collide with.
func (m *migration) readNames(ctx context.Context) (err error) {
	if m.destinationCollections, err = m.destination.Collections(ctx); err != nil {
		return fmt.Errorf("at the destination: %w", err)
	}
	if m.destinationAliases, err = m.destination.Aliases(ctx); err != nil {
		return fmt.Errorf("at the destination: %w", err)
	}
	if m.noAliases {
		return nil
	}
	if m.sourceAliases, err = m.source.Aliases(ctx); err != nil {
		return fmt.Errorf("at the source: %w; Qdrant 1.7 and 1.8 need the full key for that, and --no-aliases leaves them behind", err)
	}
	return nil
}

// findLeftovers looks for the copies of collections that were deleted at the source. A migration deletes only points.
func (m *migration) findLeftovers(ctx context.Context, ofSource []string) error {
	for _, name := range m.destinationCollections {
		if slices.Contains(ofSource, name) || belongsToShepherd(name) {
			continue
		}
		info, err := m.destination.Raw().GetCollectionInfo(ctx, name)
		if err != nil {
			return err
		}
		stored, _ := metadata.Read[migrationRecord](info, metadata.Migration) // what cannot be read is not of this run
		source := m.pairs[0].record
		source.Collection = name
		if m.stateOf(stored, source) != foreignCollection {
			m.leftovers = append(m.leftovers, "the collection "+name)
		}
	}
	return nil
}

func (m *migration) findLeftoverAliases(plan collectionPlan) {
	if m.noAliases || plan.State == foreignCollection {
		return
	}
	for _, alias := range aliasesOf(plan.Collection, m.destinationAliases) {
		if m.sourceAliases[alias] == "" {
			m.leftovers = append(m.leftovers, "the alias "+alias)
		}
	}
}

func (m *migration) report() migrationReport {
	var plans []collectionPlan
	for _, p := range m.pairs {
		p.plan.Rounded, p.plan.mayRound = p.from.rounding.fields, m.rounding.allowed
		plans = append(plans, p.plan)
	}
	return reportOf(plans, m.leftovers...)
}

func (m *migration) execute(ctx context.Context) error {
	plan := m.report()
	if warning := plan.warningOfMany(); warning != "" {
		m.s.note("%s", warning)
	}
	if m.onlyPlan {
		m.noteSettings()
		return m.conclude(ctx)
	}
	if refusal := m.allows(plan); refusal != nil {
		return errors.Join(writeResult(m.s, m.output, plan), refusal)
	}
	m.s.note("the plan:\n%s", plan.table())
	if err := m.copyAll(ctx); err != nil {
		return fmt.Errorf("%w; the same command continues", err)
	}
	m.noteSettings()
	// Whoever passes --yes relies on the verdict, even if the first pass had not finished.
	if plan.isFirstPass() && !m.yes {
		m.s.note("the copies are finished, and lack the latest writes; pause the writers, and run the command again with --delete --yes")
		return writeResult(m.s, m.output, m.report())
	}
	for _, p := range m.pairs {
		if err := p.catchUp(ctx); err != nil {
			return fmt.Errorf("%w; run the command again", err)
		}
	}
	return m.conclude(ctx)
}

func (m *migration) conclude(ctx context.Context) error {
	result, err := m.verdict(ctx)
	if err != nil {
		return err
	}
	if err := writeResult(m.s, m.output, result); err != nil || m.onlyPlan {
		return err
	}
	return result.err()
}

func (m *migration) noteSettings() {
	changes := map[string][]string{}
	for _, p := range m.pairs {
		changes[p.plan.Collection] = p.plan.Settings
	}
	noteChangedSettings(m.s, changes)
}

// copyAll records no copy as finished before all are, so that a first pass that has stopped continues as one.
func (m *migration) copyAll(ctx context.Context) error {
	open := slices.DeleteFunc(slices.Clone(m.pairs), func(p *migratedPair) bool { return !p.plan.State.needsCopy() })
	for _, step := range []func(*migratedPair, context.Context) error{(*migratedPair).copyMissing, (*migratedPair).awaitIndexing, (*migratedPair).finish} {
		for _, p := range open {
			if err := step(p, ctx); err != nil {
				return fmt.Errorf("copying collection %s: %w", p.plan.Collection, err)
			}
		}
	}
	return nil
}
