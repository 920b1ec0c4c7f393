package render

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
)

// factors are what a release does with a new collection. spares says whether one that asks for fewer replicas gets more.
type factors struct {
	replicas, consistency string
	spares                bool
}

func factorsOf(t *testing.T, o chart.Objects) factors {
	t.Helper()
	replicas, _ := chart.At(o.Config(t), "storage.collection.replication_factor")
	consistency, _ := chart.At(o.Config(t), "storage.collection.write_consistency_factor")
	f := factors{replicas: fmt.Sprint(replicas), consistency: fmt.Sprint(cmp.Or[any](consistency, 1))}
	f.spares = o.Has("Deployment", "q-shepherd") && env(tend(t, o), "SHEPHERD_SPARE_REPLICAS_UP_TO") != nil
	return f
}

func TestFactors(t *testing.T) {
	t.Parallel()
	type release struct {
		profile, values string
		want            factors
	}
	const production = "values-prod.yaml"
	each(t, map[string]release{
		"nobody, for a while":    {"", `replicas: 0`, factors{"3", "2", false}},
		"one peer":               {"", `replicas: 1`, factors{"1", "1", false}},
		"two peers":              {"", withShepherd + `replicas: 2`, factors{"1", "1", false}},
		"three peers":            {"", `replicas: 3`, factors{"3", "2", false}},
		"with shepherd":          {"", withShepherd + `replicas: 7`, factors{"3", "2", true}},
		"an autoscaler from two": {"", `autoscaling: {enabled: true, minReplicas: 2}`, factors{"1", "1", false}},
		"as many as peers":       {"", `{replicas: 2, collection: {replicationFactor: 2}}`, factors{"2", "1", false}},
		"five replicas":          {"", withShepherd + "replicas: 5\ncollection: {replicationFactor: 5}", factors{"5", "2", true}},
		"spares need shepherd":   {"", `collection: {spareReplicas: true}`, factors{"3", "2", false}},

		"production":               {production, ``, factors{"3", "2", true}},
		"null is the default":      {production, `collection: {replicationFactor: null}`, factors{"3", "2", true}},
		"production with one":      {production, `collection: {replicationFactor: 1}`, factors{"1", "1", false}},
		"production with two":      {production, `collection: {replicationFactor: 2}`, factors{"2", "1", false}},
		"one acknowledgement":      {production, `collection: {writeConsistencyFactor: 1}`, factors{"3", "1", false}},
		"a factor of the user's":   {production, `collection: {writeConsistencyFactor: 2}`, factors{"3", "2", false}},
		"spares turned off":        {production, `collection: {spareReplicas: false}`, factors{"3", "2", false}},
		"the default installation": {"values-recommended.yaml", ``, factors{"3", "2", true}},
		"the large profile":        {"values-large.yaml", ``, factors{"3", "2", true}},
		"sized for two":            {production, sizedValues(t, "--dimensions 768 --points 5M --copies 2"), factors{"2", "1", false}},
		"sized for one replica":    {production, sizedValues(t, "--dimensions 768 --points 5M --copies 1"), factors{"1", "1", false}},
		"sized":                    {production, sizedValues(t, "--dimensions 768 --points 5M"), factors{"3", "2", true}},
	}, func(t *testing.T, c release) {
		var options []chart.Option
		if c.profile != "" {
			options = append(options, chart.Scenario(c.profile))
		}
		o := chart.Render(t, c.values, options...)
		assert.Equal(t, c.want, factorsOf(t, o))

		assert.NotContains(t, o.Notes, "so writes fail whenever a pod restarts")
		alone := c.want.replicas != "1" && c.want.consistency == "1"
		assert.Equal(t, alone, strings.Contains(o.Notes, "- second acknowledgement: "))
		inherited := c.want.consistency == "2" && !c.want.spares
		assert.Equal(t, inherited, strings.Contains(o.Notes, "asks for two replicas refuses writes while a pod restarts"))
	})
}

// The declarations stay as they are written, because tend would apply a factor in them to existing collections.
func TestWhatTendLearnsOfTheFactors(t *testing.T) {
	t.Parallel()
	const declared = "collections: {c: {config: {replication_factor: 2}}}\n"
	for values, want := range map[string][2]string{
		``:                                   {"2", ""},
		`collection: {replicationFactor: 2}`: {"", ""},
		`collection: {writeConsistencyFactor: 1}`: {"", "1"},
		`collection: {writeConsistencyFactor: 2}`: {"2", "2"},
	} {
		o := chart.Render(t, withShepherd+declared+values)
		var told [2]string
		for i, name := range []string{"SHEPHERD_DEFAULT_WRITE_CONSISTENCY", "SHEPHERD_WRITE_CONSISTENCY_FACTOR"} {
			if variable := env(tend(t, o), name); variable != nil {
				told[i] = variable.Value
			}
		}
		assert.Equal(t, want, told, values)
		assert.NotContains(t, fmt.Sprint(o.ConfigMap(t, "q-qdrant-declarations").Data), "write_consistency_factor", values)
		assert.Equal(t, want[1] == "2", strings.Contains(o.Notes, "WARNING: check these declarations"), values)
	}
}
