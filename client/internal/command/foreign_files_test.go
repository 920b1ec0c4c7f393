package command

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFilesOfOtherProgramsKeepTheirValues(t *testing.T) {
	cases, err := filepath.Abs("testdata")
	require.NoError(t, err)
	s := startInProcess(t)
	milvus := filepath.Join(cases, "milvus.parquet")
	assert.Contains(t, s.line("load --collection text", milvus), "--type metadata:json")
	s.line("load --collection parsed --type metadata:json", milvus)
	assert.NotEqual(t, "0\n", s.does("query", "parsed", "--count", "--filter", "metadata.source = a.pdf"))
	s.line("load --collection wide", filepath.Join(cases, "float64.npz"))
	assert.Contains(t, s.does("export", "wide", "-"), "1700000063")

	writeText(t, "a.csv", "id,vector,price,country\n1,[1 2],9.5,NA\n2,[1 3],NULL,NA\n3,[1 4],n/a,NA\n")
	assert.Contains(t, s.line("load a.csv --collection c"), "price:float, country:text")
	assert.Contains(t, s.line("query c --id 2"), `{"country":"NA"}`)
	writeText(t, "groups.csv", "id,groups\n1,[1 2 3]\n")
	s.refuses("load groups.csv --collection c --update", "--payload")
	writeText(t, "headless.csv", "1,\"two\nlines\",\"[1,2]\"\n2,b,\"[1,3]\"\n")
	s.refuses("load headless.csv --collection d --number", "no header")
	writeText(t, "old.jsonl", `{"id": 1, "text": "a", "embedding": [`+strings.Repeat("0.5,", 99)+`0.5]}`)
	assert.Contains(t, s.line("load old.jsonl --collection e --embed text --embed-model m --embed-url "+serveHashes(t, 0, strings.ToLower)), "looks like a vector of 100")
}

func TestLoadStoresNoOtherNumbersAsVectors(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "faces.csv", "0.5,0.25,0.75,1\n0.25,1.5,0.5,1\n0.75,0.5,1.25,2\n")
	s.refuses("load faces.csv --collection faces", "--payload 3")
	s.line("load faces.csv --collection faces --distance dot --payload 3")
	assert.Contains(t, s.does("export", "faces", "-"), `{"3":2,"id":2,"vector":[0.75,0.5,1.25]}`)

	s.line("load faces.csv --collection whole --distance dot --vector-column *")
	s.line("export whole whole.npy --no-payload")
	s.refuses("load whole.npy --collection again --settings none", "column 3 of the array")
	s.line("load whole.npy --collection again")
	assert.Contains(t, s.does("export", "again", "-"), "[0.75,0.5,1.25,2]")

	writeText(t, "hotels.jsonl", `{"id": 1, "location": [8.5, 47.25]}`)
	s.refuses("load hotels.jsonl --collection hotels", "--vector-column location")
	writeText(t, "words.vec", "2 2\ncat 0.5 0.25 \ndog 1.5 0.75 \n")
	s.refuses("load words.vec --collection words", "--id-column 0 --name-ids")
	s.line("load words.vec --collection words --distance dot --id-column 0 --name-ids")
	assert.Contains(t, s.does("export", "words", "-"), "[1.5,0.75]")
}
