package command

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/pendingentry"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

const snapshotDiscarded = "That discards the snapshot's points, as its priority means, so a new collection is empty: " +
	"to get them, upload the snapshot under another name, with priority=snapshot."

type skipEntryOptions struct {
	observeFlags
	yes      bool
	interval time.Duration
}

func (o *skipEntryOptions) addFlags(f *flags) {
	f.include(&o.observeFlags)
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
	f.duration(&o.interval, "interval", 2*time.Second, "interval between progress updates")
}

// run keeps nothing that the ConfigMap lacks, so that another run continues after an interruption.
func (o *skipEntryOptions) run(ctx context.Context, s *session, _ []string) error {
	for said := ""; ; {
		waits, err := o.step(ctx, s)
		if err != nil || waits == "" {
			return err
		}
		if waits != said {
			if err := s.printf("Waiting for %s.\n", waits); err != nil {
				return err
			}
		}
		said = waits
		if err := wait.Sleep(ctx, o.interval); err != nil {
			return fmt.Errorf("waiting for %s: %w; run the command again to continue", waits, err)
		}
	}
}

// step returns what it waits for, or nothing at the end.
func (o *skipEntryOptions) step(ctx context.Context, s *session) (waits string, err error) {
	seen, err := o.observe(ctx, s)
	if err != nil {
		return "", err
	}
	if seen.snapshot.NoState != "" {
		return "", errors.New(seen.snapshot.NoState)
	}
	skips, err := protocol.ReadSkips(seen.snapshot.State)
	if err != nil {
		return "", err
	}
	switch next := decide.NextSkipStep(seen.snapshot, seen.state, skips); {
	case next.Ask != nil:
		return fmt.Sprintf("the servers to skip entry %d", next.Ask.Index), o.decide(ctx, s, seen, *next.Ask)
	case next.Refuse != nil:
		return "", fmt.Errorf("%s. It is not skipped, because its values do not show that it can never apply. If a disk is full or broken, "+
			"mend that, and then restart the pods; otherwise see docs/operations/stuck-consensus.md", next.Refuse)
	case next.Settle != nil:
		return settle(ctx, s, seen, *next.Settle)
	case next.Wait != "":
		return next.Wait, nil
	}
	return "", s.printf("No entry of the consensus is left to skip.\n")
}

func (o *skipEntryOptions) decide(ctx context.Context, s *session, seen observation, stuck decide.StuckEntry) error {
	afterwards := "No peer has created the collection."
	switch {
	case stuck.Receiver != 0:
		afterwards = fmt.Sprintf("The replicas of %s on %s are then replaced by copies of the other replicas. "+snapshotDiscarded, stuck.Collection, seen.state.Name(stuck.Receiver))
	case stuck.UUID != "":
		afterwards = fmt.Sprintf("Collection %s is then deleted from the peers that have created it.", stuck.Collection)
	}
	err := s.printf("In term %d, %s.\nNo server can apply it: %s.\n"+
		"To skip it, their servers restart together, and answer nothing until they have loaded their collections.\n%s\n", stuck.Term, stuck, stuck.Never, afterwards)
	if err != nil {
		return err
	}
	if err := s.confirm(o.yes); err != nil {
		return err
	}
	return updateSkips(ctx, seen, func(skips protocol.Skips) protocol.Skips {
		if _, decided := skips.Find(stuck.EntryID); decided {
			return skips
		}
		return append(skips, protocol.Skip{Entry: stuck.Entry, At: time.Now().UTC().Add(pendingentry.Notice)})
	})
}

// settle deals with what a skipped entry has left behind. A request that fails is repeated, because the next entry may
// be what stops it.
func settle(ctx context.Context, s *session, seen observation, skip protocol.Skip) (waits string, err error) {
	finish := deleteCreated
	if skip.Receiver != 0 {
		finish = recoverReceiver
	}
	result, err := finish(ctx, seen, skip)
	if err != nil {
		return fmt.Sprintf("the end of entry %d: %v", skip.Index, err), nil
	}
	err = updateSkips(ctx, seen, func(skips protocol.Skips) protocol.Skips {
		for i := range skips {
			if skips[i].EntryID == skip.EntryID {
				skips[i].Settled = time.Now().UTC()
			}
		}
		return skips
	})
	if err != nil {
		return "", err
	}
	return "further entries", s.printf("Entry %d is skipped. %s\n", skip.Index, result)
}

// deleteCreated deletes through the consensus also if no peer has the collection: one that replays the log later creates it.
func deleteCreated(ctx context.Context, seen observation, skip protocol.Skip) (result string, err error) {
	if skip.UUID == "" {
		return "It has left nothing behind.", nil
	}
	var views []map[string]clusterapi.CollectionState
	for _, m := range seen.state.Members {
		if !seen.state.Live(m.ID) {
			continue
		}
		state, err := seen.peers.Client(m.Pod).State(ctx)
		if err != nil {
			return "", err
		}
		views = append(views, decide.CollectionsOf(state))
	}
	if !decide.MayDeleteCreated(seen.snapshot, skip, views) {
		return fmt.Sprintf("Collection %s is kept, because it has points, or another request has created it since. "+
			"If status says that a peer lacks the leader's state of it, copy its points to another name, and delete it.", skip.Collection), nil
	}
	leader, _ := decide.Leader(seen.state)
	return fmt.Sprintf("Collection %s is deleted.", skip.Collection), seen.peers.Client(leader.Pod).DeleteCollection(ctx, skip.Collection)
}

// recoverReceiver streams records: after a snapshot, the receiver's clocks do not say what it lacks.
func recoverReceiver(ctx context.Context, seen observation, skip protocol.Skip) (result string, err error) {
	all, _ := protocol.ReadSkips(seen.snapshot.State) // step has read them
	r, receiver := decide.RecoverReceiver(skip, all, seen.state), seen.state.Name(skip.Receiver)
	if m := r.Next; m != nil {
		source, _ := seen.state.Member(m.From)
		if err := seen.peers.Client(source.Pod).ReplicateShard(ctx, m.Shard.Collection, m.Shard.Shard, m.From, m.To, clusterapi.StreamRecords); err != nil {
			return "", err
		}
	}
	switch {
	case r.Waits:
		return "", fmt.Errorf("the replicas of %s on %s are not recovered yet", skip.Collection, receiver)
	case len(r.Alone) > 0:
		return fmt.Sprintf("Shards %v of %s have no Active replica that %s could copy: upload the snapshot under another name, with priority=snapshot.",
			r.Alone, skip.Collection, receiver), nil
	}
	return fmt.Sprintf("The replicas of %s on %s are recovered. "+snapshotDiscarded, skip.Collection, receiver), nil
}

func updateSkips(ctx context.Context, seen observation, change func(protocol.Skips) protocol.Skips) error {
	var unreadable error
	err := seen.client.UpdateState(ctx, func(data map[string]string) {
		var skips protocol.Skips
		if skips, unreadable = protocol.ReadSkips(data); unreadable == nil {
			change(skips).Write(data)
		}
	})
	return errors.Join(err, unreadable)
}
