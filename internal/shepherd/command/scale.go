package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/decide"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/statusscreen"
)

type scaleOptions struct{ requestFlags }

func (o *scaleOptions) run(ctx context.Context, s *session, args []string) error {
	if o.cancel {
		return o.cancelScale(ctx, s, args)
	}
	to, err := o.podsToHave(args)
	if err != nil {
		return err
	}
	seen, err := o.observe(ctx, s)
	if err != nil {
		return err
	}
	from := seen.snapshot.StatefulSet.Replicas
	switch {
	case to == from:
		return keep(ctx, s, seen)
	case to > from:
		return grow(ctx, s, seen, to)
	}
	if least, _ := decide.MinReplicas(seen.state); to < least {
		return fmt.Errorf("scaling down to %d: a collection has a replication factor of %d, which needs as many peers; lower the factor first, or keep %d pods",
			to, least, least)
	}
	request := protocol.ScaleRequest{From: from, To: to}
	if err := seen.client.UpdateState(ctx, func(data map[string]string) { data[protocol.KeyScale] = request.String() }); err != nil {
		return err
	}
	if err := s.printf("Scaling down from %s. The pods above are drained first, and run until then.\n"+
		"This goes on if you stop watching. `shepherd scale --cancel` cancels it.\n", request); err != nil || o.noWait {
		return err
	}
	return o.follow(ctx, s, request)
}

// podsToHave returns the number of pods in the arguments.
func (o *scaleOptions) podsToHave(args []string) (int, error) {
	if len(args) != 1 {
		return 0, commandline.Usage("name the number of pods, or --cancel")
	}
	pods, err := strconv.Atoi(args[0])
	switch {
	case err != nil || pods < 1:
		return 0, commandline.Usage("%q is not a number of pods; to stop all pods, use kubectl scale --replicas 0: nothing is drained then", args[0])
	case pods > o.replicasLimit:
		return 0, commandline.Usage("%d is more than the %d pods that the release has permissions for", pods, o.replicasLimit)
	case o.autoscaled:
		return 0, commandline.Usage("a HorizontalPodAutoscaler decides on the number of pods: change autoscaling.minReplicas and autoscaling.maxReplicas in the values")
	}
	return pods, nil
}

func (o *scaleOptions) cancelScale(ctx context.Context, s *session, args []string) error {
	if len(args) > 0 {
		return commandline.Usage("--cancel takes no number of pods")
	}
	client, err := o.kube(s)
	if err != nil {
		return err
	}
	cancelled, err := forgetRequest(ctx, client)
	switch {
	case err != nil:
		return err
	case cancelled == protocol.ScaleRequest{}:
		return s.printf("There is no request to scale.\n")
	default:
		return s.printf("%s", cancelledText(cancelled))
	}
}

func cancelledText(r protocol.ScaleRequest) string {
	return fmt.Sprintf("Cancelled scaling down from %s. Shepherd spreads the shards over all pods again.\n", r)
}

// forgetRequest removes the request to scale down, and returns it; it is zero if there is none.
func forgetRequest(ctx context.Context, client *kube.Client) (request protocol.ScaleRequest, err error) {
	err = client.UpdateState(ctx, func(data map[string]string) {
		request = protocol.ParseScale(data[protocol.KeyScale])
		delete(data, protocol.KeyScale)
	})
	return request, err
}

// keep leaves the number of pods as it is. A request to scale down no longer holds then.
func keep(ctx context.Context, s *session, seen observation) error {
	cancelled, err := forgetRequest(ctx, seen.client)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("The StatefulSet has %d pods.\n", seen.snapshot.StatefulSet.Replicas)
	if cancelled.To != 0 {
		text += cancelledText(cancelled)
	}
	return s.printf("%s", text)
}

// grow adds pods, which need nothing first. A request to scale down no longer holds then.
func grow(ctx context.Context, s *session, seen observation, to int) error {
	from := seen.snapshot.StatefulSet.Replicas
	if _, err := forgetRequest(ctx, seen.client); err != nil {
		return err
	}
	if err := seen.client.Scale(ctx, from, to); err != nil {
		return err
	}
	return s.printf("Scaled up from %d to %d. Shards move to the new pods when they are ready.\n%s", from, to, inTheValues(to))
}

func inTheValues(pods int) string {
	return fmt.Sprintf("Set replicas to %d in the values of the release too: the next upgrade sets it again.\n", pods)
}

// follow shows the progress of a request until it is done.
func (o *scaleOptions) follow(ctx context.Context, s *session, request protocol.ScaleRequest) error {
	return o.followRequest(ctx, s, func(seen observation) (string, bool, error) {
		switch {
		case seen.snapshot.StatefulSet.Replicas == request.To:
			return fmt.Sprintf("Scaled down to %d.\n%s", request.To, strings.TrimSpace(inTheValues(request.To))), true, nil
		case seen.snapshot.Scale != request:
			return "", false, errors.New("the request is gone: it was cancelled, or somebody else has changed the number of pods")
		}
		return progress(seen, request), false, nil
	})
}

// progress says what is left on the pods that leave, and how long that takes or why it does not move.
func progress(seen observation, request protocol.ScaleRequest) string {
	var parts []string
	decision := seen.decision()
	status := statusscreen.MakeStatus(seen.names.StatefulSet, "", seen.snapshot, seen.state, decision)
	for ordinal := request.To; ordinal < request.From; ordinal++ {
		i := slices.IndexFunc(status.Peers, func(p statusscreen.Peer) bool { return p.Pod == seen.names.Pod(ordinal) })
		if i >= 0 {
			p := status.Peers[i]
			parts = append(parts, fmt.Sprintf("%s has %d replicas of %s", p.Pod, p.Replicas, statusscreen.Size(max(0, p.Bytes))))
		}
	}
	text := strings.Join(parts, ", ")
	if status.Drain != nil {
		text += "\n" + status.Drain.String()
	}
	return text + obstacles(decision)
}
