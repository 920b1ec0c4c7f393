package standby

import (
	"context"
	"encoding/json"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// Declarations has digests of a region's declarations: by the section of the values, and then by the key within it.
type Declarations = map[string]map[string]string

// Report is what tend publishes for the other region, which can read neither its values nor its ConfigMap.
type Report struct {
	Declarations Declarations `json:"declarations,omitempty"`
	// Differing has the shards, as COLLECTION/SHARD, whose replicas tend has found to differ.
	Differing []string `json:"differing,omitempty"`
}

// readReport returns an empty report if the tend of the cluster is of an earlier release.
func readReport(ctx context.Context, peer *clusterapi.Client) (Report, error) {
	text, err := peer.Metadata(ctx, reportKey)
	if err != nil {
		return Report{}, err
	}
	var r Report
	_ = json.Unmarshal([]byte(text), &r) // what cannot be read counts as not published
	return r, nil
}

// publish writes only a change, because each entry of the consensus makes the follower read the telemetry.
func (r Report) publish(ctx context.Context, peer *clusterapi.Client) error {
	published, err := peer.Metadata(ctx, reportKey)
	if err != nil {
		return err
	}
	if published == encode(r) {
		return nil
	}
	return peer.SetMetadata(ctx, reportKey, encode(r))
}
