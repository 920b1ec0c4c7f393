package standby

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Promote turns the copies into ordinary collections, and returns the recovery point of each. Without force, it first
// waits until the primary refuses writes and everything is copied, and refuses if there is an objection. It can be
// repeated after an interruption.
func (f *Follower) Promote(ctx context.Context, p Promotion, say func(string)) (map[string]RecoveryPoint, error) {
	run := promoter{Follower: f, Promotion: p, say: say, points: map[string]RecoveryPoint{}}
	err := f.command(ctx, run.promote)
	return run.points, err
}

// promoter is one run of a promotion.
type promoter struct {
	*Follower
	Promotion
	say func(string)
	// points has the recovery point of each collection that is promoted.
	points map[string]RecoveryPoint
}

func (p promoter) promote(ctx context.Context) error {
	var standby observation
	err := retry(ctx, "the standby", p.say, func(ctx context.Context) (err error) {
		standby, err = observe(ctx, p.Standby)
		return err
	})
	if err != nil {
		return err
	}
	if err := mayPromote(standby.phase); err != nil {
		return err
	}
	planned := p.isPlanned(standby.phase)
	if planned {
		if err := retry(ctx, "the last writes", p.say, p.catchUp); err != nil {
			return fmt.Errorf("nothing is promoted: %w", err)
		}
		p.say("The primary refuses writes, and the standby has " + p.promised() + ".")
	}

	before, objections := p.Status(), p.board.knownObjections()
	err = retry(ctx, "the promotion", p.say, func(ctx context.Context) error { return p.release(ctx, planned) })
	if err != nil {
		return err
	}
	if !planned {
		p.say("Aliases and the list of collections can be one cycle older.")
	}
	for _, note := range uncopiedNotes(before, standby.phase, p.points) {
		p.say(note)
	}
	for _, o := range objections {
		p.say("Warning: " + o.fact + ".")
	}
	return nil
}

// catchUp returns nil after a cycle that began while the primary refused writes, and that found nothing new and
// no objection.
func (p promoter) catchUp(ctx context.Context) error {
	primary, err := observe(ctx, p.Primary)
	if err != nil {
		return fmt.Errorf("the primary does not answer (if it is lost, use --force): %w", err)
	}
	if err := mayCatchUp(primary); err != nil {
		return err
	}
	c := cycle{Follower: p.Follower, final: true}
	if err := c.run(ctx); err != nil {
		return err
	}
	if c.busy != "" {
		return errors.New(c.busy)
	}
	return p.approve(ctx, &c)
}

// approve returns a halt if there are objections after the last cycle.
func (p promoter) approve(ctx context.Context, last *cycle) error {
	if p.AllowDifferingReplicas {
		return p.checkObjections(last.objections)
	}
	found, err := compareReplicas(ctx, last.primary, last.report)
	if err != nil {
		return err
	}
	// The comparison overrules what the counts and the primary's tend have said.
	objections := slices.Concat(last.objections, found)
	p.board.setObjections(objections)
	if err := p.checkObjections(objections); err != nil {
		return err
	}
	// The comparison may have taken so long that somebody has cancelled the switch.
	primary, err := observe(ctx, p.Primary)
	if err != nil {
		return err
	}
	return mayCatchUp(primary)
}

// release makes all replicas equal, and only then removes the marks. Replicas that differ would stay Active and different.
func (p promoter) release(ctx context.Context, planned bool) error {
	standby, err := observe(ctx, p.Standby)
	if err != nil {
		return err
	}
	points, err := p.settleAll(ctx, standby)
	if err != nil {
		return err
	}
	if err := p.requestAdoption(ctx, standby); err != nil {
		return err
	}
	if err := p.setPhase(ctx, standby, Promoting); err != nil {
		return err
	}
	for _, copied := range standby.followed() {
		point := oldest(points[copied.Name], time.Time{})
		p.points[copied.Name] = point
		p.Log.InfoContext(ctx, "promoting collection "+copied.Name, "writes", point.Writes, "deletes", point.Deletes, logfield.Collection(copied.Name))
		if !planned {
			p.say(copied.Name + ": " + losses(point, time.Now()))
		}
		if err := standby.Leader.UpdateCollection(ctx, copied.Name, releaseUpdate(copied)); err != nil {
			return err
		}
	}
	p.board.forgetAll()
	return p.setPhase(ctx, standby, Promoted)
}

// requestAdoption makes tend take the declarations as it finds them. That includes the absence of any tokens: a Secret
// may still hold one that the primary has revoked by deleting their collection.
func (p promoter) requestAdoption(ctx context.Context, standby observation) error {
	declaresTokens := len(p.Declarations["auth.tokens"]) > 0
	if declaresTokens && !standby.has(marks.TokenCollection) {
		// tend sets the replication factor of its own values afterwards.
		request := marks.TokenCollectionRequest(min(p.Peers, 2), true)
		if err := standby.Leader.CreateCollection(ctx, marks.TokenCollection, request); err != nil {
			return err
		}
	}
	if err := standby.Leader.SetMetadata(ctx, marks.SearchTuning, "true"); err != nil {
		return err
	}
	return standby.Leader.SetMetadata(ctx, marks.AdoptDeclarations, "true")
}

// settleAll returns the recovery points of the shards of each copy.
func (p promoter) settleAll(ctx context.Context, standby observation) (map[string][]RecoveryPoint, error) {
	points := map[string][]RecoveryPoint{}
	for _, copied := range standby.followed() {
		for _, s := range shardsOf(copied) {
			has, err := p.settle(ctx, standby, s)
			if err != nil {
				return nil, fmt.Errorf("%s: %w (--force --ignore %s/%d promotes without it)", s, err, s.collection, s.id)
			}
			points[copied.Name] = append(points[copied.Name], has.RecoveryPoint)
		}
	}
	return points, nil
}

// settle leaves a shard with equal replicas only, and returns what they have. tend replaces those that are dropped.
func (p promoter) settle(ctx context.Context, standby observation, s shardName) (revision, error) {
	if p.ignores(s) {
		return revision{}, nil
	}
	if err := checkNotRecovering(standby, s); err != nil {
		return revision{}, err
	}
	copies, err := standby.replicasByLeader(ctx, s)
	if err != nil {
		return revision{}, err
	}
	rec := p.record(standby, s)
	if err := p.checkCurrent(copies, rec); err != nil {
		return revision{}, err
	}
	for _, t := range copies.transfers {
		if err := standby.Leader.AbortTransfer(ctx, s.collection, s.id, t.From, t.To); err != nil {
			return revision{}, err
		}
	}
	has, err := standby.equalize(ctx, s, copies, rec)
	if err != nil {
		return revision{}, err
	}
	return has, standby.dropUnequal(ctx, s, has.Signature)
}

// dropUnequal drops the replicas that are away or not Active, if all others have a signature. They would return with
// old points, because the WAL of a copy has nothing from which the server could recover them.
func (o observation) dropUnequal(ctx context.Context, s shardName, wanted string) error {
	copies, err := o.replicasByLeader(ctx, s)
	if err != nil {
		return err
	}
	if len(copies.without(wanted)) > 0 {
		return errors.New("its replicas have changed")
	}
	for _, peer := range slices.Concat(copies.inactive, copies.absent) {
		if err := o.Leader.DropReplica(ctx, s.collection, s.id, peer); err != nil {
			return err
		}
	}
	return nil
}
