package wordvectors

import (
	"math"
	"math/rand/v2"
	"strconv"
)

const (
	// ClusteredName is the name of the vectors of Clustered in reports.
	ClusteredName = "synthetic clusters"

	clusterCount = 1000
	// mostDirections bounds the dimensions that the vectors really span. Sentence embeddings also span far fewer than
	// they have, and no graph finds the neighbours of vectors that are random in hundreds of dimensions.
	mostDirections = 48
)

// Clustered returns synthetic vectors of length one, for sizes that no real set here has. They are drawn around 1,000
// centres in a quarter of the dimensions, and in 48 at most, and are then projected to all dimensions. The result is
// the same in each run, and a smaller base is the beginning of a larger one.
func Clustered(points, dimensions int) Data {
	random := rand.New(rand.NewPCG(1, 2))
	directions := min(max(1, dimensions/4), mostDirections)
	projection := normalRows(random, directions, dimensions)
	centres := normalRows(random, clusterCount, directions)

	draw := func(n int) Set {
		var set Set
		for row := range n {
			vector := make([]float32, dimensions)
			for direction, centre := range centres[random.IntN(clusterCount)] {
				weight := centre + float32(random.NormFloat64())
				for i, x := range projection[direction] {
					vector[i] += weight * x
				}
			}
			scaleToOne(vector)
			set.Words = append(set.Words, strconv.Itoa(row))
			set.Ranks = append(set.Ranks, row)
			set.Vectors = append(set.Vectors, vector)
		}
		return set
	}
	queries := draw(Queries)
	return Data{Base: draw(points), Queries: queries}
}

func normalRows(random *rand.Rand, rows, columns int) [][]float32 {
	matrix := make([][]float32, rows)
	for i := range matrix {
		matrix[i] = make([]float32, columns)
		for j := range matrix[i] {
			matrix[i][j] = float32(random.NormFloat64())
		}
	}
	return matrix
}

func scaleToOne(vector []float32) {
	var squares float64
	for _, x := range vector {
		squares += float64(x) * float64(x)
	}
	length := float32(math.Sqrt(squares))
	for i := range vector {
		vector[i] /= length
	}
}
