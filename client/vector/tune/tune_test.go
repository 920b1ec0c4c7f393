package tune

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestTheSearchForParameters(t *testing.T) {
	for name, c := range map[string]struct {
		space   space
		target  float64
		want    string
		reached bool
	}{
		"the lowest ef":              {space{limit: 10, maxEF: maxEF}, 0.95, "ef 48", true},
		"no ef below the limit":      {space{limit: 100, maxEF: maxEF}, 0.95, "ef 100", true},
		"the strict mode's ef":       {space{limit: 10, maxEF: 20}, 0.95, "ef 20", false},
		"quantization suffices":      {space{limit: 10, maxEF: maxEF, quantized: true}, 0.5, "ef 10, no rescore", true},
		"quantization needs rescore": {space{limit: 10, maxEF: maxEF, quantized: true}, 0.955, "ef 48, rescore, oversampling 2", true},
		"limited oversampling":       {space{limit: 10, maxEF: 64, quantized: true, maxOversampling: 1}, 0.95, "ef 24, rescore, oversampling 1", false},
	} {
		var trials []Trial
		for params, more := c.space.next(nil, c.target); more; params, more = c.space.next(trials, c.target) {
			m := Measurement{Recall: 1 - 2/float64(params.EF), P50: float64(params.EF)}
			if q := params.Quantization; q != nil && q.Oversampling < 2 {
				m.Recall = min(m.Recall, 0.9)
			}
			trials = append(trials, Trial{params, m})
			require.Less(t, len(trials), 30, name)
		}
		found := best(trials, c.target)
		assert.Equal(t, c.want, found.Params.String(), name)
		assert.Equal(t, c.reached, found.Reaches(c.target), name)
	}
}

func TestNoiseDoesNotChooseAHigherEF(t *testing.T) {
	trials := []Trial{{vector.SearchParams{EF: 16}, Measurement{Recall: 0.96, P50: 9}}, {vector.SearchParams{EF: 64}, Measurement{Recall: 0.99, P50: 2}}}
	assert.Equal(t, trials[0], best(trials, 0.95))
	assert.Equal(t, trials, Frontier(trials))
}

func TestRecallCountsTies(t *testing.T) {
	hit := func(id uint64, score float32) vector.Hit[point] {
		return vector.Hit[point]{ID: vector.Num(id), Score: score}
	}
	exact := []vector.Hit[point]{hit(1, 9), hit(2, 8), hit(3, 8), hit(4, 7)}
	assert.InDelta(t, 1, recallOf([]vector.Hit[point]{hit(1, 9.1), hit(3, 8.1)}, exact, 2), 0)
	assert.InDelta(t, 0.5, recallOf([]vector.Hit[point]{hit(1, 9), hit(4, 8)}, exact, 2), 0)
	assert.InDelta(t, 1, recallOf(exact, exact, 10), 0)
}

func TestFewQueriesProveLittle(t *testing.T) {
	m := summarize([]float64{1, 1, 1, 0.9}, []time.Duration{4e6, 1e6, 2e6, 3e6})
	assert.InDeltaSlice(t, []float64{0.975, 0.041, 2, 4}, []float64{m.Recall, m.Margin, m.P50, m.P95}, 0.001)
	assert.False(t, m.Reaches(0.95))
}
