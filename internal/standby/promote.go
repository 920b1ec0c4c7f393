package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
)

// Promote turns the copies into ordinary collections, and returns the recovery point of each. Without force, it first
// waits until the primary refuses writes and everything is copied, and refuses if there is an objection. It can be
// repeated after an interruption.
func (f *Follower) Promote(ctx context.Context, p Promotion, say func(string)) (map[string]time.Time, error) {
	run := &promoter{Follower: f, Promotion: p, say: say, points: map[string]time.Time{}}
	err := f.command(ctx, run.promote)
	return run.points, err
}

// promoter is one run of a promotion.
type promoter struct {
	*Follower
	Promotion
	say func(string)
	// points has the recovery point of each collection that is promoted.
	points map[string]time.Time
	// closedSince is when the primary was first seen to refuse writes, and compared is true once the replicas were compared since.
	closedSince time.Time
	compared    bool
	// byIDs are the shards whose replicas on the primary may still differ in payloads or vectors.
	byIDs []string
	// primaryTerm is the term that the primary has now, if it answers.
	primaryTerm uint64
}

func (p *promoter) promote(ctx context.Context) error {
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
		p.say("The primary refuses writes, and the standby has " + p.promised(p.byIDs) + ".")
	} else if p.raisesTerm(standby.phase) {
		p.warnOfLivePrimary(ctx)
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

// warnOfLivePrimary asks only for a moment, because a forced promotion is usually for a primary that is lost.
func (p *promoter) warnOfLivePrimary(ctx context.Context) {
	m, err := quickly(p.Primary).Majority(ctx)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	p.primaryTerm, _ = clusterclient.ReadTerm(ctx, m.Leader, marks.TermKey) // otherwise the last cycle has copied it
	if closed, err := gateClosed(ctx, m.Leader); err == nil && !closed {
		p.say("The primary answers, and this promotion will stop its writes. To test the standby without that, use --rehearse. " +
			"shepherd standby reclaim on the primary takes the role back.")
	}
}

// catchUp returns nil after a cycle that began while the primary refused writes, and that found nothing new and
// no objection.
func (p *promoter) catchUp(ctx context.Context) error {
	last, err := p.lastCycle(ctx)
	switch {
	case err != nil:
		return err
	case p.compared:
		return p.checkObjections(p.board.andComparisons(p.pair.objections))
	case p.AllowDifferingReplicas:
		// An index may have been finished during this cycle, which only the next one finds.
		p.compared = true
		return p.catchUp(ctx)
	}
	found, err := last.compareReplicas(ctx)
	if err != nil {
		return err
	}
	// The comparison overrules what the counts and the primary's tend have said.
	objections := slices.Concat(p.pair.objections, found)
	if err := p.checkObjections(p.board.andComparisons(objections)); err != nil {
		p.board.setObjections(objections)
		return err
	}
	// The comparison may have taken so long that somebody has cancelled the switch.
	p.compared, p.byIDs = true, comparedByIDs(last.primary, p.pair.report)
	return p.catchUp(ctx)
}

// lastCycle returns a cycle that has found nothing to copy while the primary refused writes.
func (p *promoter) lastCycle(ctx context.Context) (*cycle, error) {
	primary, err := p.primarySince(ctx, time.Now())
	if err != nil {
		return nil, fmt.Errorf("the primary does not answer (if it is lost, use --force): %w", err)
	}
	if err := mayCatchUp(primary); err != nil {
		p.closedSince, p.compared = time.Time{}, false
		return nil, err
	}
	p.closedSince = cmp.Or(p.closedSince, primary.at)
	c := &cycle{Follower: p.Follower, final: true, closedSince: p.closedSince, skipsComparisons: p.AllowDifferingReplicas}
	if err := c.run(ctx, nil); err != nil {
		return nil, err
	}
	if why := c.busy.Load(); why != nil {
		return nil, errors.New(*why)
	}
	if p.compared && !p.AllowDifferingReplicas {
		p.board.setObjections(p.pair.objections)
	}
	return c, mayCatchUp(c.primary)
}

// release drops the replicas that differ, and only then removes the marks. They would stay Active and different.
func (p *promoter) release(ctx context.Context, planned bool) error {
	standby, err := p.standbyNow(ctx)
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
	// The term counts only once the promotion has ended. It comes first, so that a repeat need not know what was interrupted.
	if p.raisesTerm(standby.phase) {
		if err := storeTerm(ctx, standby.Leader, marks.TermKey, standby.terms.Own, termAfter(standby.terms, p.primaryTerm, time.Now())); err != nil {
			return err
		}
	}
	if err := p.setPhase(ctx, standby, Promoting); err != nil {
		return err
	}
	for _, copied := range standby.followed() {
		point := points[copied.Name]
		p.points[copied.Name] = point
		p.Log.InfoContext(ctx, "promoting collection "+copied.Name, "writes", point, logfield.Collection(copied.Name))
		if !planned {
			p.say(copied.Name + ": " + losses(point, time.Now()))
		}
		if err := p.releaseCopy(ctx, standby.Leader, copied); err != nil {
			return err
		}
	}
	for _, c := range p.Status().Collections {
		p.forget(c.Name)
	}
	p.board.setObjections(nil)
	return p.setPhase(ctx, standby, Promoted)
}

// releaseCopy does without the settings that a server is too old for, because a failover cannot wait for an upgrade.
func (p *promoter) releaseCopy(ctx context.Context, leader *clusterapi.Client, copied details) error {
	update := releaseUpdate(copied)
	err := leader.UpdateCollection(ctx, copied.Name, update)
	if !errors.Is(err, clusterapi.ErrOldPeer) {
		return err
	}
	marksOnly := collectionconfig.MetadataUpdate(collectionconfig.Metadata(update))
	delete(update, "metadata")
	warning := fmt.Sprintf("collection %s lacks settings of the primary, because a server is too old for a change: "+
		"after the upgrade, send PATCH /collections/%[1]s with %s", copied.Name, encode(update))
	p.Log.WarnContext(ctx, warning, logfield.Collection(copied.Name))
	p.say("Warning: " + warning)
	return leader.UpdateCollection(ctx, copied.Name, marksOnly)
}

// requestAdoption makes tend take the declarations as it finds them. That includes the absence of any tokens: a Secret
// may still hold one that the primary has revoked by deleting their collection.
func (p *promoter) requestAdoption(ctx context.Context, standby observation) error {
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

// settleAll returns the recovery point of each copy, which is that of its oldest shard.
func (p *promoter) settleAll(ctx context.Context, standby observation) (map[string]time.Time, error) {
	points := map[string]time.Time{}
	for _, copied := range standby.followed() {
		c := p.collection(copied.Name)
		p.adopt(ctx, c, standby)
		for i, s := range c.all() {
			point, err := p.settle(ctx, standby, s)
			ignored := p.ignores(s.shardName) && (errors.Is(err, errNoReplica) || errors.Is(err, errNoneCurrent))
			if err != nil && !ignored {
				return nil, fmt.Errorf("%s: %w (--force --ignore %s promotes it as it is)", s.shardName, err, s.argument())
			}
			if i == 0 || point.Before(points[copied.Name]) {
				points[copied.Name] = point
			}
		}
	}
	return points, nil
}

// settle leaves a shard with equal replicas only, and returns their recovery point. tend replaces those that are dropped.
func (p *promoter) settle(ctx context.Context, standby observation, s *shard) (time.Time, error) {
	rec := s.record()
	if rec.LacksDeletes && !p.ignores(s.shardName) {
		return time.Time{}, haltError{errLacksDeletes}
	}
	if rec.LacksDeletes {
		rec.Writes = time.Time{}
	}
	all, err := standby.replicasByLeader(ctx, s.shardName)
	if err != nil {
		return time.Time{}, err
	}
	if rec.Replacing == nil && !rec.IsPartial() {
		return rec.Writes, nil
	}
	kept, known := replicasToKeep(rec.Replacing, standby.active(s.shardName)), true
	if rec.Replacing == nil {
		if kept, rec.Writes, known, err = standby.newestPartial(ctx, s.shardName, rec, all.active); err != nil {
			return time.Time{}, err
		}
	}
	if len(kept) == 0 || !known && len(all.absent) > 0 {
		return time.Time{}, errNoneCurrent
	}
	for _, t := range all.transfers {
		if err := standby.Leader.AbortTransfer(ctx, s.collection, s.id, t.From, t.To); err != nil {
			return time.Time{}, err
		}
	}
	others := slices.DeleteFunc(slices.Concat(all.unusable, all.active), func(peer peerID) bool { return slices.Contains(kept, peer) })
	return rec.Writes, standby.dropReplicas(ctx, s.shardName, others)
}
