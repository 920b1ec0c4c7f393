package marks

import (
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// TokenFormatKey in the metadata of TokenCollection has the version of its format: a point for each token that is not
// revoked, whose id is in the payload too, beside the token's name, revision, access and lifetime. The lifetime is in
// seconds, with 0 for never, and earlier releases have not recorded it.
const (
	TokenFormatKey     = "shepherd-tokens"
	TokenFormatVersion = "v1"
)

// HasTokenFormat reports whether a collection is a TokenCollection that this release can read.
func HasTokenFormat(config clusterapi.Object) bool {
	return collectionconfig.Metadata(config)[TokenFormatKey] == TokenFormatVersion
}

// TokenCollectionRequest returns the request that creates TokenCollection. With adopt, tend takes the empty collection
// to mean that the tokens in its Secrets are revoked. Otherwise it records their ids.
func TokenCollectionRequest(replicas int, adopt bool) clusterapi.Object {
	metadata := clusterapi.Object{TokenFormatKey: TokenFormatVersion}
	if adopt {
		metadata[Adopt] = true
	}
	return clusterapi.Object{
		"vectors":                  clusterapi.Object{},
		"shard_number":             1,
		"replication_factor":       replicas,
		"write_consistency_factor": 1,
		"strict_mode_config":       clusterapi.Object{"enabled": false},
		"metadata":                 metadata,
	}
}
