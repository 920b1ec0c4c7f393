package vectorfile

import (
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// fuzz reads whatever comes: it must end, and what is returned must be fit for a server.
func fuzz(f *testing.F, format Format, name string) {
	for _, rows := range [][][]float32{vectors(1, 1), vectors(4, 3), vectors(20, 2)} {
		for _, s := range samples(f, rows) {
			if s.format == format {
				f.Add(s.content, uint8(0))
				f.Add(s.content[:len(s.content)/2], uint8(2))
			}
		}
	}
	f.Fuzz(func(t *testing.T, content []byte, skip uint8) {
		file, err := sample{name, format, content, true}.open(Options{MaxLine: 1 << 16})
		if err != nil {
			return
		}
		if file.Skip(int64(skip)) != nil {
			return
		}
		checkRows(t, file, int64(skip))
	})
}

func checkRows(t *testing.T, file *File, skipped int64) {
	read := 0
	for row, err := range file.Rows() {
		if err != nil {
			return
		}
		read++
		if row.Vectors == nil && file.Dimension() > 0 {
			require.Len(t, row.Vector, file.Dimension())
		}
		for _, x := range row.Vector {
			require.False(t, math.IsNaN(float64(x)) || math.IsInf(float64(x), 0))
		}
		if read == 10000 {
			return // lines of a packed file may be many
		}
	}
	if file.Len() >= 0 {
		require.Equal(t, file.Len()-skipped, int64(read))
	}
}

func FuzzFBin(f *testing.F)      { fuzz(f, FBin, "rows.fbin") }
func FuzzNPY(f *testing.F)       { fuzz(f, NPY, "rows.npy") }
func FuzzJSONLines(f *testing.F) { fuzz(f, JSONLines, "rows.jsonl") }
func FuzzPacked(f *testing.F)    { fuzz(f, JSONLines, "rows.jsonl.gz") }
func FuzzParquet(f *testing.F)   { fuzz(f, Parquet, "rows.parquet") }

// FuzzText reads the formats whose parsers are in this package.
func FuzzText(f *testing.F) {
	for _, seed := range []string{
		"id,vector,a,b\n1,[1],\"['x', None, (1,), {'k': array([1. 2.])}]\",\"{a,\"\"b c\"\"}\"\r",
		"id\tvector\ta\n1\t{1}\t[a b, {k=1}]\\n\n2\t{2}\t\\N\n", "# c\n1.5 2\n",
		"1 2\na 0.5 1\n", "a,0.5,1\n", "t\nid,emb\n1,0.5|1|2\n", `{"a":[1],"b":[2]}`,
		`{"id":{"0":1},"vector":{"0":[1]}}`, `{"columns":["id","vector"],"data":[[1,[NaN]]]}`, `{"result":{"points":[{"id":1,"vector":[1]}]}}`,
	} {
		f.Add([]byte(seed), uint8(0))
	}
	fuzz(f, "", "data")
}

func FuzzAnyFormat(f *testing.F) {
	files, err := filepath.Glob("testdata/*.*")
	require.NoError(f, err)
	for _, file := range files {
		content, err := os.ReadFile(file)
		require.NoError(f, err)
		f.Add(content, uint8(0))
	}
	f.Add([]byte("title\nid;vector;n\n1;[1,2];1,5\n"), uint8(0))
	f.Add([]byte(`[{"id":1,"$qdrant":{"vector":{"a":[[1]]}}}]`), uint8(0))
	fuzz(f, "", "data")
}
