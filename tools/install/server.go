package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/qdrant-shepherd/shepherd/internal/serverversion"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

// stepTag is the image over which a cluster goes from the oldest version to the default.
const stepTag = "v" + serverversion.Previous + "-unprivileged"

// servers are those that run now.
type servers struct {
	pods int
	// oldest is unknown if no image says its version.
	oldest serverversion.Minor
}

// runningServers reads the versions from the pods, because a rollout can have stopped halfway.
func (i installer) runningServers(ctx context.Context) (servers, error) {
	own := metav1.ListOptions{LabelSelector: "app.kubernetes.io/instance=" + i.release + ",statefulset.kubernetes.io/pod-name"}
	pods, err := i.cluster.api.CoreV1().Pods(i.namespace).List(ctx, own)
	if err != nil {
		return servers{}, fmt.Errorf("listing the pods of the servers: %w", err)
	}
	found := servers{pods: len(pods.Items)}
	for _, pod := range pods.Items {
		version := kube.ServerVersion(pod.Spec)
		if version.Known() && (!found.oldest.Known() || version.Compare(found.oldest) < 0) {
			found.oldest = version
		}
	}
	return found, nil
}

// serverImage returns the section image of the values.
func serverImage(values preflight.Values) map[string]any {
	image, _ := values["image"].(map[string]any)
	return image
}

// serverTag returns what names the image of the server: its tag, or else its digest, or else the chart's version.
func serverTag(values preflight.Values) string {
	tag, _ := serverImage(values)["tag"].(string)
	digest, _ := serverImage(values)["digest"].(string)
	return cmp.Or(tag, digest, serverversion.Newest)
}

// withServerTag returns the values with another tag, and without the digest of the earlier one. "" is the chart's default.
func withServerTag(values preflight.Values, tag string) preflight.Values {
	image := map[string]any{}
	maps.Copy(image, serverImage(values))
	delete(image, "digest")
	image["tag"] = tag
	if tag == "" {
		delete(image, "tag")
	}
	values = maps.Clone(values)
	values["image"] = image
	return values
}

// withoutStepTag removes the tag that the first step of an upgrade has left in the release. The user has chosen it instead
// if the files name a tag, if it has a digest, or if it was set while that version was untested.
func withoutStepTag(values, ofFiles preflight.Values) preflight.Values {
	image := serverImage(values)
	chosen := cmp.Or(serverImage(ofFiles)["tag"], image["digest"], image["allowUntestedMinor"]) != nil
	if image["tag"] != stepTag || chosen {
		return values
	}
	return withServerTag(values, "")
}

// upgradeSteps returns the values of each rollout, and what the user must know of them. Peers that are two minor versions
// apart must not run together, so a cluster of the oldest version takes two rollouts. A region of two takes only the first,
// because the other region must take it too before either goes on. The chart refuses every other skip.
func upgradeSteps(values preflight.Values, peers int, running servers) (steps []preflight.Values, notes []string) {
	target := serverversion.Parse(serverTag(values))
	if !running.oldest.Known() || target.Compare(running.oldest) <= 0 {
		return []preflight.Values{values}, nil
	}
	standby, _ := values["standby"].(map[string]any)
	role, _ := standby["role"].(string)
	alone := running.pods <= 1 && peers <= 1
	skips := target.Apart(running.oldest) && running.oldest == serverversion.Parse(serverversion.Oldest)

	steps = []preflight.Values{values}
	notes = []string{"there is no way back to Qdrant " + running.oldest.String() + ", so take a backup first"}
	switch {
	case skips && role != "":
		steps = []preflight.Values{withServerTag(values, stepTag)}
		notes = append(notes, "this is the first of two steps; run make install in the standby, then in the primary, and then in both again in that order")
	case role != "":
		notes = append(notes, "upgrade the standby first, and then the primary; each must have ended its earlier step")
	case skips && !alone:
		steps = []preflight.Values{withServerTag(values, stepTag), values}
	}
	if !alone && serverversion.Before(running.oldest.String(), "1.21") {
		notes = append(notes, "until all servers run Qdrant 1.21, writes can stall while a restarted pod catches up, for over four seconds even under light load: see docs/operations/qdrant-version.md")
	}
	return steps, notes
}
