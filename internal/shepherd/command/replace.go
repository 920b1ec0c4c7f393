package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

type replaceOptions struct {
	requestFlags
	yes bool
}

func (o *replaceOptions) addFlags(f *flags) {
	f.include(&o.requestFlags)
	f.BoolVar(&o.yes, "yes", false, "do not ask for confirmation")
}

func (o *replaceOptions) run(ctx context.Context, s *session, args []string) error {
	switch {
	case o.cancel == (len(args) == 1):
		return commandline.Usage("name one pod, or use --cancel")
	case !o.cancel && o.names().Ordinal(args[0]) < 0:
		return commandline.Usage("%q is not a pod of StatefulSet %s", args[0], o.statefulSet)
	case !o.settings.DeleteClaims:
		return errors.New("shepherd may not delete claims: set recovery.deleteClaims=true and guard.enabled=true")
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	if o.cancel {
		return cancelReplacement(ctx, s, seen)
	}
	ordinal := seen.names.Ordinal(args[0])
	if going := seen.snapshot.Replacement; going != nil && going.Ordinal == ordinal {
		return o.followReplacement(ctx, s, *going)
	}
	request, err := decide.NewReplacement(seen.snapshot, seen.state, ordinal)
	if err != nil {
		return fmt.Errorf("replacing the peer of %s: %w", args[0], err)
	}
	if err := s.printf("%s", consequences(seen, request)); err != nil {
		return err
	}
	if err := s.confirm(o.yes); err != nil {
		return err
	}
	stored := false
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { stored = request.Store(data, time.Now()) }); err != nil {
		return err
	}
	if !stored {
		return errors.New("another peer is being replaced, and only one can be at a time")
	}
	return o.followReplacement(ctx, s, request)
}

// consequences says what a replacement deletes, and what comes in its place.
func consequences(seen observation, r protocol.Replacement) string {
	var text strings.Builder
	fmt.Fprintf(&text, "Peer %d (%s) leaves the cluster. Its %d replicas move to the other peers, or are copied from them.\n", r.Peer, r.Pod, len(seen.state.Replicas(r.Peer)))
	if least, collection := decide.MinReplicas(seen.state); least >= seen.state.Size() {
		fmt.Fprintf(&text, "Collection %s has a copy on every peer, so it has one copy less until the new peer has received it.\n", collection)
	}
	text.WriteString("These claims are deleted with all their files, including snapshots and audit logs:\n")
	for _, v := range seen.snapshot.Volumes {
		if slices.Contains(r.Claims, v.UID) {
			next := seen.snapshot.StatefulSet.Template(v.Template)
			fmt.Fprintf(&text, "  %s: %s, then %s\n", v.Claim, describeVolume(v.Requested, v.Class), describeVolume(next.Size, next.Class))
		}
	}
	return text.String()
}

func describeVolume(size int64, class string) string {
	if class == "" {
		return kube.Quantity(size) + " of the default class"
	}
	return kube.Quantity(size) + " of class " + class
}

func cancelReplacement(ctx context.Context, s *session, seen observation) error {
	r := seen.snapshot.Replacement
	switch {
	case seen.snapshot.NoState != "":
		return errors.New(seen.snapshot.NoState)
	case r == nil:
		return s.printf("No peer is being replaced.\n")
	case !seen.snapshot.Cancelable(*r):
		return fmt.Errorf("it is too late to cancel: peer %d has left the cluster, and the claims of %s are being deleted", r.Peer, r.Pod)
	case r.Unattended && !seen.snapshot.StatefulSet.Paused && !seen.snapshot.ClaimsGone(*r):
		return fmt.Errorf("shepherd replaces peer %d because its node is lost, and would begin again: pause shepherd first", r.Peer)
	}
	if err := seen.client.UpdateState(ctx, r.Forget); err != nil {
		return err
	}
	return s.printf("Cancelled the replacement of peer %d (%s).\n", r.Peer, r.Pod)
}

// followReplacement shows the progress of a request until the new peer has joined.
func (o *replaceOptions) followReplacement(ctx context.Context, s *session, r protocol.Replacement) error {
	if err := s.printf("Replacing peer %d (%s). This goes on if you stop watching. `shepherd replace --cancel` cancels it.\n", r.Peer, r.Pod); err != nil || o.noWait {
		return err
	}
	return o.followRequest(ctx, s, func(seen observation) (string, bool, error) {
		if r.Stored(seen.snapshot.State) {
			return replacementProgress(seen, r), false, nil
		}
		for _, m := range seen.state.ByPod(r.Pod) {
			if m.ID != r.Peer && seen.state.Joined(m.ID) && seen.snapshot.ClaimsGone(r) {
				return fmt.Sprintf("Replaced: %s has joined on new volumes. Shepherd now spreads the shards; `shepherd status` shows that.", m), true, nil
			}
		}
		return "", false, errors.New("the request is gone: it was cancelled, or shepherd has ended it; the Events of the StatefulSet say why")
	})
}

func replacementProgress(seen observation, r protocol.Replacement) string {
	decision := seen.decision()
	var line strings.Builder
	fmt.Fprintf(&line, "%d replicas left", len(seen.state.Replicas(r.Peer)))
	for _, note := range decision.Notes {
		if note.Reason == decide.Replacing {
			line.WriteString("; " + note.Text)
		}
	}
	return line.String() + obstacles(decision)
}
