package vectorfile

import (
	"archive/zip"
	"bytes"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

// drawn returns rows whose numbers one function makes of a normal distribution.
func drawn(count, dimension int, of func(x float32) float32) [][]float32 {
	draw, rows := rand.New(rand.NewPCG(1, 2)), make([][]float32, count)
	for i := range rows {
		for range dimension {
			rows[i] = append(rows[i], of(float32(draw.NormFloat64())))
		}
	}
	return rows
}

func embedded(x float32) float32  { return x / 11 }
func rectified(x float32) float32 { return max(0, x) }
func quantized(x float32) float32 { return float32(int(30 * x)) }

func withColumn(rows [][]float32, at int, of func(row int) int) (wider [][]float32) {
	for i, row := range rows {
		wider = append(wider, slices.Insert(slices.Clone(row), at, float32(of(i))))
	}
	return wider
}

func joined(v []float32, format, separator string) string {
	var cells []string
	for _, x := range v {
		cells = append(cells, fmt.Sprintf(format, x))
	}
	return strings.Join(cells, separator)
}

func lines(rows [][]float32, line func(i int, v []float32) string) string {
	var text strings.Builder
	for i, v := range rows {
		text.WriteString(line(i, v) + "\n")
	}
	return text.String()
}

func savetxt(rows [][]float32) string {
	return lines(rows, func(_ int, v []float32) string { return joined(v, "%.18e", " ") })
}

func text(content string) sample { return sample{name: "data", content: []byte(content)} }

func vectorsIn(rows []Row) (found [][]float32) {
	for _, row := range rows {
		found = append(found, row.Vector)
	}
	return found
}

// savedMatrix is a matrix in a form that does not say which columns are dimensions.
type savedMatrix struct {
	sample
	// all is the --vector-column that takes all columns.
	all string
}

func tablesOf(t *testing.T, rows [][]float32) []savedMatrix {
	names := numberedNames(len(rows[0]))
	plain := lines(rows, func(_ int, v []float32) string { return joined(v, "%v", ",") })
	objects := lines(rows, func(i int, v []float32) string {
		var members []string
		for j, x := range v {
			members = append(members, fmt.Sprintf(`"%d":%v`, j, x))
		}
		return fmt.Sprintf(`{"id":%d,%s}`, i, strings.Join(members, ","))
	})
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	member, err := w.Create("arr_0.npy")
	require.NoError(t, err)
	_, err = member.Write(npyOf(rows))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return []savedMatrix{
		{text(savetxt(rows)), "*"},
		{text(strings.Join(names, ",") + "\n" + plain), "*"},
		{text("V" + strings.Join(names, ";V") + "\n" + strings.NewReplacer(",", ";", ".", ",").Replace(plain)), "V*"},
		{text(objects), "*"},
		{sample{name: "a.npy", content: npyOf(rows)}, "*"},
		{sample{name: "a.npz", content: archive.Bytes()}, "arr_0"},
	}
}

func TestIDsAndClassesBecomeNoDimension(t *testing.T) {
	dense, integers := drawn(300, 20, embedded), drawn(300, 20, quantized)
	for name, c := range map[string]struct {
		rows [][]float32
		at   int
		of   func(row int) int
	}{
		"a last class":               {dense, 20, func(i int) int { return i % 4 }},
		"a first class":              {dense, 0, func(i int) int { return 2*(i%2) - 1 }},
		"a class between":            {dense, 19, func(i int) int { return i % 3 }},
		"IDs":                        {dense, 0, func(i int) int { return i * 7919 % 1000 }},
		"three rows":                 {dense[:3], 20, func(i int) int { return i }},
		"one class in a file":        {dense, 20, func(int) int { return 7 }},
		"a long first class":         {dense, 20, func(i int) int { return i / 290 }},
		"beside many zeros":          {drawn(300, 20, rectified), 20, func(i int) int { return i % 2 }},
		"a class that counts others": {integers, 20, func(i int) int { return i / 30 }},
		"IDs of integers":            {integers[:5], 0, func(i int) int { return i + 1 }},
		"mixed IDs of integers":      {integers, 0, func(i int) int { return i * 7919 % 100_000 }},
	} {
		wider := withColumn(c.rows, c.at, c.of)
		for _, table := range tablesOf(t, wider) {
			_, err := table.open(Options{})
			require.Error(t, err, "%s in %.30q", name, table.content)
			assert.Regexp(t, fmt.Sprintf("column V?%d of .* IDs or classes.*--vector-column '?%s", c.at, regexp.QuoteMeta(table.all)), err.Error(), name)
			rows, err := read(table.sample, Options{VectorColumn: table.all})
			require.NoError(t, err, name)
			assert.Equal(t, wider, vectorsIn(rows), name)
		}
	}
	late := withColumn(drawn(1000, 20, rectified), 20, func(i int) int { return i / 900 })
	_, err := text(savetxt(late)).open(Options{})
	assert.ErrorContains(t, err, "column 20 of 0 to 20 has only whole numbers")
}

func TestVectorsWithWholeNumbersLoad(t *testing.T) {
	zero := func(int) int { return 0 }
	for name, want := range map[string][][]float32{
		"embeddings":        drawn(300, 20, embedded),
		"integers":          drawn(300, 20, quantized),
		"bits":              drawn(300, 20, func(x float32) float32 { return min(1, max(0, quantized(x))) }),
		"halves":            drawn(300, 20, func(x float32) float32 { return quantized(x) / 2 }),
		"unused neurons":    withColumn(withColumn(drawn(300, 20, rectified), 20, zero), 0, zero),
		"an unused one":     withColumn(drawn(300, 20, embedded), 7, zero),
		"padding":           withColumn(withColumn(drawn(300, 20, embedded), 20, zero), 21, zero),
		"pixels":            withColumn(drawn(300, 20, func(x float32) float32 { return quantized(rectified(x)) }), 0, zero),
		"zeros at first":    append([][]float32{make([]float32, 20)}, drawn(3, 20, embedded)...),
		"a small example":   {{0.5, 1, 0}, {0.25, 0.5, 1}},
		"rows that ascend":  {{1, 2, 3}, {2, 3, 4}, {3, 4, 5}, {4, 5, 6}, {5, 6, 7}},
		"one row with a 1":  {{0.6, 0.8, 1}},
		"two rows with 1 0": {{0.5, 1}, {0.5, 0}},
	} {
		for _, table := range tablesOf(t, want) {
			rows, err := read(table.sample, Options{})
			require.NoError(t, err, "%s in %.30q", name, table.content)
			assert.Equal(t, want, vectorsIn(rows), name)
		}
	}
}

func TestFlagsSetColumnsOfAMatrixAside(t *testing.T) {
	want := drawn(5, 8, embedded)
	wider := withColumn(withColumn(want, 0, func(i int) int { return i % 2 }), 0, func(i int) int { return 1200 + i })
	plain := lines(wider, func(_ int, v []float32) string { return joined(v, "%v", ",") })
	for _, content := range []string{savetxt(wider), "# id class vector\n" + plain, "0,1,2,3,4,5,6,7,8,9\n" + plain} {
		for _, pattern := range []string{"", "*"} {
			rows, err := read(text(content), Options{IDColumn: "0", Payload: []string{"1"}, VectorColumn: pattern})
			require.NoError(t, err, content)
			assert.Equal(t, want, vectorsIn(rows))
			assert.Equal(t, vector.Num(1201), rows[1].ID)
			assert.EqualValues(t, 1, rows[1].Payload["1"])
		}
		rows, err := read(text(content), Options{Payload: []string{"0", "1"}})
		require.NoError(t, err)
		assert.Equal(t, want, vectorsIn(rows))
		assert.Equal(t, vector.Num(1), rows[1].ID)
		_, err = read(text(content), Options{IDColumn: "0"})
		assert.ErrorContains(t, err, "--vector-column '*' --payload 1")
	}
	for _, rounded := range []string{"1.23E+15", "1.200", "1.5", "9.007199254740993000e+15"} {
		_, err := read(text("id,vector\n"+rounded+",[1]\n"), Options{})
		assert.ErrorContains(t, err, "neither a number nor a UUID", rounded)
	}
}

func TestOtherListsAreNoVector(t *testing.T) {
	long := "[" + strings.Repeat("3,", 19) + "4]"
	rows := func(members ...string) (content string) {
		for i, m := range members {
			content += fmt.Sprintf(`{"id":%d,%s}`+"\n", i, m)
		}
		return content
	}
	for content, want := range map[string]string{
		rows(`"location":[8.5,47.25]`):                                   "column location has only 2 numbers.*--vector-column location",
		rows(`"location":[8.5,47.25],"embedding":null`):                  "column location has only 2 numbers",
		rows(`"location":"8.5,47.25"`):                                   "column location has only 2 numbers",
		rows(`"member_ids":[1,2,3]`):                                     "column member_ids has only 3",
		rows(`"embedding_shape":[1,384]`):                                "column embedding_shape has only 2",
		"id,rgb\n1,\"(255, 0, 0)\"\n":                                    "column rgb has only 3",
		rows(`"tokens":`+long, `"tokens":[1,2]`, `"tokens":[3]`):         "column tokens has 20 numbers in only 1 of the first 3 rows",
		rows(`"features":[1,5]`, `"features":[2]`):                       "column features has 2 numbers in only 1 of",
		rows(`"visits":` + strings.ReplaceAll(long, "3", "1700000063")):  "column visits has numbers as large as IDs",
		rows(`"mask":`+long, `"embedding":[0.5,1],"mask":`+long):         "each of the columns embedding, mask",
		rows(`"mask":` + long + `,"embedding":["0.5","1"]`):              "each of the columns embedding, mask",
		rows(`"embedding":["0.5","1"]`):                                  `column embedding .*"0.5": a number in quotation marks`,
		rows(`"repr":["0.5","1"]`):                                       `column repr .*quotation marks`,
		rows(`"embedding":[[0.5,1]]`):                                    "column embedding .*list of lists",
		rows(`"embedding":null`, `"embedding":[0.5,1]`):                  "line 1: embedding: it is not a list",
		"id\tembedding\n1\t['0.5', '1']\n":                               "column embedding .*quotation marks",
		"id,vector\n1,\"[\"\"0.5\"\",\"\"1\"\"]\"\n":                     "vector: .*quotation marks",
		"id,embedding,price\n,float[2],EUR\n1,[0.5 1],3\n":               "line 2: .*units",
		"id,e0,e1,v1,v2\n-,m,m,,\n1,0.5,0.25,a,b\n":                      "line 2: .*units",
		"id,embedding,size\n(none),(unit length),(kg)\n1,0.5|0.25|1,3\n": "line 2: .*units",
	} {
		_, err := read(text(content), Options{})
		require.Error(t, err, content)
		assert.Regexp(t, want, err.Error(), content)
	}
	for _, name := range []string{"embedding", "Embeddings", "emb", "title_vec", "contentVector", "embedding_2d", "values", "features"} {
		found, err := read(text(rows(fmt.Sprintf(`%q:[1,2],"tags":["7"],"phone":"030 1234"`, name))), Options{})
		require.NoError(t, err, name)
		assert.Equal(t, [][]float32{{1, 2}}, vectorsIn(found), name)
	}
	found, err := read(text(rows(`"sift":`+long, `"sift":`+long+`,"pages":[1]`)), Options{})
	require.NoError(t, err)
	assert.Len(t, found[1].Vector, 20)
	found, err = read(text(rows(`"location":[8.5,47.25]`)), Options{VectorColumn: "location"})
	require.NoError(t, err)
	assert.Equal(t, [][]float32{{8.5, 47.25}}, vectorsIn(found))
	found, err = read(text(rows(`"features":["1"],"phone":"030 1234"`)), Options{OptionalVector: true})
	require.NoError(t, err)
	assert.Equal(t, object{"features": list{"1"}, "phone": "030 1234"}, found[0].Payload)
	_, err = read(text(rows(`"location":[8.5,47.25]`)), Options{OptionalVector: true})
	assert.ErrorContains(t, err, "for --update name the column with --payload")
}
