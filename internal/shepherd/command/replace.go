package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

func replaceCommand(b builder) *cobra.Command {
	define := func(f *flags) {
		f.request()
		f.BoolVar(&f.settings.yes, "yes", false, "do not ask for confirmation")
	}
	return b.command("replace POD", "Replace the peer of a pod and its volumes; it is drained first, while it runs", commandline.Arguments(0, 1), define, runReplace)
}

func runReplace(ctx context.Context, s *settings, args []string) error {
	switch {
	case s.cancel == (len(args) == 1):
		return commandline.Usage("name one pod, or use --cancel")
	case !s.cancel && s.names().Ordinal(args[0]) < 0:
		return commandline.Usage("%q is not a pod of StatefulSet %s", args[0], s.statefulSet)
	case !s.deleteClaims:
		return errors.New("shepherd may not delete claims: set recovery.deleteClaims=true and guard.enabled=true")
	}
	seen, err := s.look(ctx)
	if err != nil {
		return err
	}
	if s.cancel {
		return cancelReplacement(ctx, s, seen)
	}
	ordinal := seen.names.Ordinal(args[0])
	if going := seen.facts.Replacement; going != nil && going.Ordinal == ordinal {
		return followReplacement(ctx, s, *going)
	}
	request, err := decide.NewReplacement(seen.facts, seen.picture, ordinal)
	if err != nil {
		return fmt.Errorf("replacing the peer of %s: %w", args[0], err)
	}
	if err := s.printf("%s", consequences(seen, request)); err != nil {
		return err
	}
	if !s.yes {
		if err := s.printf("Type yes to continue: "); err != nil {
			return err
		}
		if !confirmed(s) {
			return errors.New("not confirmed; nothing was changed")
		}
	}
	stored := false
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { stored = request.Store(data, time.Now()) }); err != nil {
		return err
	}
	if !stored {
		return errors.New("another peer is being replaced, and only one can be at a time")
	}
	return followReplacement(ctx, s, request)
}

// consequences says what a replacement deletes, and what comes in its place.
func consequences(seen look, r protocol.Replacement) string {
	var text strings.Builder
	fmt.Fprintf(&text, "Peer %d (%s) leaves the cluster. Its %d replicas move to the other peers, or are copied from them.\n", r.Peer, r.Pod, len(seen.picture.Replicas(r.Peer)))
	if least, collection := decide.MinReplicas(seen.picture); least >= seen.picture.Size() {
		fmt.Fprintf(&text, "Collection %s has a copy on every peer, so it has one copy less until the new peer has received it.\n", collection)
	}
	text.WriteString("These claims are deleted with all their files, including snapshots and audit logs:\n")
	for _, v := range seen.facts.Volumes {
		if slices.Contains(r.Claims, v.UID) {
			next := seen.facts.StatefulSet.Template(v.Template)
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

func cancelReplacement(ctx context.Context, s *settings, seen look) error {
	r := seen.facts.Replacement
	switch {
	case seen.facts.NoState != "":
		return errors.New(seen.facts.NoState)
	case r == nil:
		return s.printf("No peer is being replaced.\n")
	case !seen.facts.Cancelable(*r):
		return fmt.Errorf("it is too late to cancel: peer %d has left the cluster, and the claims of %s are being deleted", r.Peer, r.Pod)
	case r.Unattended && !seen.facts.StatefulSet.Paused && !seen.facts.ClaimsGone(*r):
		return fmt.Errorf("shepherd replaces peer %d because its node is lost, and would begin again: pause shepherd first", r.Peer)
	}
	if err := seen.client.UpdateState(ctx, r.Forget); err != nil {
		return err
	}
	return s.printf("Cancelled the replacement of peer %d (%s).\n", r.Peer, r.Pod)
}

// followReplacement shows the progress of a request until the new peer has joined.
func followReplacement(ctx context.Context, s *settings, r protocol.Replacement) error {
	if err := s.printf("Replacing peer %d (%s). This goes on if you stop watching. `shepherd replace --cancel` cancels it.\n", r.Peer, r.Pod); err != nil || s.noWait {
		return err
	}
	return s.followRequest(ctx, func(seen look) (string, bool, error) {
		if r.Stored(seen.facts.State) {
			return replacementProgress(seen, r), false, nil
		}
		for _, m := range seen.picture.ByPod(r.Pod) {
			if m.ID != r.Peer && seen.picture.Joined(m.ID) && seen.facts.ClaimsGone(r) {
				return fmt.Sprintf("Replaced: %s has joined on new volumes. Shepherd now spreads the shards; `shepherd status` shows that.", m), true, nil
			}
		}
		return "", false, errors.New("the request is gone: it was cancelled, or shepherd has ended it; the Events of the StatefulSet say why")
	})
}

func replacementProgress(seen look, r protocol.Replacement) string {
	outlook := decide.Next(seen.facts, seen.picture, decide.History{}, seen.settings)
	line := fmt.Sprintf("%d replicas left", len(seen.picture.Replicas(r.Peer)))
	for _, note := range outlook.Notes {
		if note.Reason == decide.Replacing {
			line += "; " + note.Text
		}
	}
	return line + obstacles(outlook)
}
