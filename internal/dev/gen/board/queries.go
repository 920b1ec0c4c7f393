package board

import (
	"fmt"
	"strings"
)

type query struct{ legend, expr string }

// scopes expands the words with which a selector keeps to one release.
var scopes = strings.NewReplacer(
	"RELEASE", `namespace=~"$namespace", job=~"$job"`,
	"SERVERS", `namespace=~"$namespace", job=~"$job", instance=~"$instance"`,
	"SHEPHERD", `namespace=~"$namespace", job=~"$shepherd"`,
	"PODS", `namespace=~"$namespace", pod=~"${statefulset:raw}-[0-9]+"`,
	"CLAIMS", `namespace=~"$namespace", persistentvolumeclaim=~"qdrant-(storage|snapshots|audit)-${statefulset:raw}-[0-9]+"`,
)

// requests are some of those that the servers count.
type requests []struct{ api, matchers string }

var (
	restSearches = requests{{"rest", `, endpoint=~".*/points/(query|search|recommend|discover)(/.*)?"`}}
	grpcSearches = requests{{"grpc", `, endpoint=~".*/(Query|Search|Recommend|Discover).*"`}}
	restUpserts  = requests{{"rest", `, method="PUT", endpoint="/collections/{collection_name}/points"`}}
	grpcUpserts  = requests{{"grpc", `, endpoint="/qdrant.Points/Upsert"`}}
	searches     = requests{restSearches[0], grpcSearches[0]}
	writes       = requests{
		restUpserts[0],
		{"rest", `, endpoint=~".*/points/(batch|delete|payload.*|vectors.*)"`},
		{"grpc", `, endpoint=~".*/(Upsert|Delete|Update|Set|Overwrite|Clear).*"`},
	}
	allRequests  = requests{{"rest", ""}, {"grpc", ""}}
	serverErrors = requests{{"rest", `, status=~"5..|408"`}, {"grpc", `, status=~"2|4|13|14|15"`}}
)

func (r requests) rates(metric, moreMatchers string) string {
	var rates []string
	for _, some := range r {
		rates = append(rates, fmt.Sprintf("rate(%s_responses_%s{SERVERS%s%s}[$__rate_interval])", some.api, metric, some.matchers, moreMatchers))
	}
	return strings.Join(rates, " or ")
}

// A server has no series for a kind of request until the first one. These stand for that, but only while it is scraped.
const (
	orZero = " or 0 * max(app_info{SERVERS})"
	orNaN  = " or NaN * max(app_info{SERVERS})"
)

func (r requests) perSecond() string { return "(sum(" + r.rates("total", "") + ")" + orZero + ")" }

func (r requests) quantile(q float64) string {
	return fmt.Sprintf("histogram_quantile(%g, sum by (le) (%s))", q, r.rates("duration_seconds_bucket", ""))
}

func (r requests) quantiles() []query {
	return []query{{"p50", r.quantile(0.5)}, {"p95", r.quantile(0.95)}, {"p99", r.quantile(0.99)}}
}

// within needs the boundary of a bucket.
func (r requests) within(milliseconds float64) string {
	fast := r.rates("duration_seconds_bucket", fmt.Sprintf(`, le="%g"`, milliseconds/1000))
	return fmt.Sprintf("sum(%s) / sum(%s)", fast, r.rates("duration_seconds_count", ""))
}

func (r requests) shares() (queries []query) {
	for _, milliseconds := range []float64{10, 50, 100, 500} {
		queries = append(queries, query{fmt.Sprintf("within %g ms", milliseconds), r.within(milliseconds)})
	}
	return queries
}

const aboutBuckets = " Exact only at the bucket boundaries (1, 5, 10, 20, 50, 100, 500 ms, 1, 5, 10, 50 s), interpolated in between."
