package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/expiry"
)

// checkSnapshots fails while Qdrant keeps a snapshot that may have the erased points. It deletes none, because a snapshot may
// be somebody's only backup. A plan only warns, and so does a replay, which must not hold up a restore.
func (o *eraseOptions) checkSnapshots(ctx context.Context, eraser expiry.Eraser, names expiry.Names, targets []expiry.Target, warnings io.Writer) error {
	kept, err := eraser.KeptSnapshots(ctx, names, targets)
	switch {
	case err != nil:
		err = fmt.Errorf("looking for Qdrant's own snapshots: %w; run the command again", err)
	case len(kept) > 0:
		err = errors.New("Qdrant's own snapshots may have the points, and a key that may read can download them. " + //nolint:staticcheck // a name
			"Delete them with these commands, and run this one again:" + o.deletions(kept))
	default:
		return nil
	}
	if o.plan || o.replay != "" {
		_, _ = fmt.Fprintf(warnings, "warning: %s\n", err)
		return nil
	}
	return fmt.Errorf("the erasure is not final: %w", err)
}

// deletions returns a command for each snapshot, each on a new line. Only the peer that has a snapshot can delete it.
func (o *eraseOptions) deletions(kept []expiry.KeptSnapshots) string {
	var text strings.Builder
	for _, peer := range kept {
		if len(o.urls) > 0 {
			for _, path := range peer.Paths {
				fmt.Fprintf(&text, "\n  curl -X DELETE -H \"api-key: $QDRANT_API_KEY\" '%s%s'", peer.URL, path)
			}
			continue
		}
		// The address of a pod is of no use outside the cluster.
		_, host, _ := strings.Cut(peer.URL, "://")
		pod, _, _ := strings.Cut(host, ".")
		fmt.Fprintf(&text, "\n  # while `kubectl port-forward %s 6333` runs; docs/operations/README.md#reach-a-server defines qcurl", pod)
		for _, path := range peer.Paths {
			fmt.Fprintf(&text, "\n  qcurl '%s' -X DELETE", path)
		}
	}
	return text.String()
}
