package command

import (
	"fmt"
	"testing"

	"github.com/qdrant/go-client/qdrant"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

func TestCopyAddsOnlyTheMissingPoints(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "old.csv", "id,vector,state\n1,[1 2],old\n2,[3 1],old\n3,[2 2],old\n4,[2 5],erased\n")
	writeText(t, "live.csv", "id,vector,state\n2,[3 1],edited\n9,[1 1],later\n")
	s.line("load old.csv --collection old")
	s.line("load live.csv --collection live")
	s.refuses("copy old live --only-missing --overwrite", "changes no stored point")

	said := s.line("copy old live --only-missing --page-size 2 --filter state=old")
	assert.Contains(t, said, "added 2 missing points, collection live has 4")
	assert.NotContains(t, said, "WARNING")
	assert.Contains(t, s.line("query live --id 2"), "edited")
	assert.Equal(t, copied{Collection: "live", Copied: 1, Points: 5}, resultOf[copied](s.desk, "copy old live --only-missing"))
	assert.Contains(t, s.line("copy old live --only-missing"), "added 0 missing points")
}

// An application can write a point after the copy has found it missing.
func TestALoadOfOnlyNewPointsReplacesNone(t *testing.T) {
	s := startInProcess(t)
	writeText(t, "live.csv", "id,vector,state\n2,[3 1],edited\n")
	s.line("load live.csv --collection live")
	c, err := vector.Open[document](t.Context(), s.db, "live", vector.MustExist())
	require.NoError(t, err)
	var old []document
	for id := range uint64(3) {
		old = append(old, document{ID: vector.Num(id), Vectors: map[string]any{"": []float32{1, 2}}, Payload: map[string]any{"state": "old"}})
	}
	stats, err := c.Load(t.Context(), vector.Each(old), vector.LoadOptions{OnlyNew: true})
	require.NoError(t, err)
	assert.EqualValues(t, 3, stats.Points)
	assert.Contains(t, s.line("query live --id 2"), "edited")
}

func TestCopyOfMissingPointsRoundsNone(t *testing.T) {
	s := startServer(t)
	const hash = "18446744073709551613"
	for _, name := range []string{"old", "live"} {
		s.rest("PUT", "/collections/"+name, `{"vectors": {"size": 1, "distance": "Dot"}, "sharding_method": "custom",
			"strict_mode_config": {"enabled": true, "max_query_limit": 2}}`)
		s.rest("PUT", "/collections/"+name+"/shards", `{"shard_key": "eu"}`)
		s.rest("PUT", "/collections/"+name+"/points?wait=true", `{"shard_key": "eu", "points": [{"id": 1, "vector": [1], "payload": {"hash": `+hash+`}}]}`)
	}
	s.rest("PUT", "/collections/old/shards", `{"shard_key": "us"}`)
	s.rest("PUT", "/collections/old/points?wait=true", `{"shard_key": "us", "batch": {"ids": [1, 2, 3], "vectors": [[1], [2], [3]]}}`)
	assert.Contains(t, s.line("copy old live --only-missing --page-size 2"), "added 3 missing points")
	assert.Contains(t, fmt.Sprint(s.rest("POST", "/collections/live/points/scroll", `{"limit": 1, "shard_key": "eu"}`)), hash)

	s.rest("POST", "/collections/live/points/delete?wait=true", `{"shard_key": "eu", "points": [1]}`)
	s.refuses("copy old live --only-missing --page-size 2", "point 1 is not copied: its field hash")
	s.refuses("copy old live --exact --overwrite --page-size 2", "point 1 is not copied: its field hash")
	assert.Equal(t, "3\n", s.does("query", "live", "--count"))
	assert.Contains(t, s.line("copy old live --only-missing --exact=false --page-size 2"), "added 1 missing points")

	s.rest("PATCH", "/collections/old", `{"metadata": {"`+restoreMark+`": "unfinished"}}`)
	s.refuses("copy old live --only-missing", "the restore of collection old has not finished")
}

func TestWhichDestinationsAnExactCopyRefuses(t *testing.T) {
	t.Parallel()
	of := func(datatype qdrant.Datatype) *qdrant.CollectionInfo {
		vectors := qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: 1, Datatype: &datatype})
		return &qdrant.CollectionInfo{Config: &qdrant.CollectionConfig{Params: &qdrant.CollectionParams{VectorsConfig: vectors}}}
	}
	for _, c := range []struct {
		from, to qdrant.Datatype
		refused  bool
	}{
		{qdrant.Datatype_Default, qdrant.Datatype_Float32, false},
		{qdrant.Datatype_Float16, qdrant.Datatype_Default, false},
		{qdrant.Datatype_Uint8, qdrant.Datatype_Uint8, false},
		{qdrant.Datatype_Default, qdrant.Datatype_Float16, true},
		{qdrant.Datatype_Float16, qdrant.Datatype_Uint8, true},
	} {
		err := checkExactDestination(of(c.from), of(c.to))
		assert.Equal(t, c.refused, err != nil, "%v to %v", c.from, c.to)
	}
}

func TestWhichDistancesAnExactCopyRefuses(t *testing.T) {
	t.Parallel()
	of := func(distance qdrant.Distance, datatype qdrant.Datatype) *qdrant.CollectionInfo {
		vectors := qdrant.NewVectorsConfig(&qdrant.VectorParams{Size: 1, Distance: distance, Datatype: &datatype})
		return &qdrant.CollectionInfo{Config: &qdrant.CollectionConfig{Params: &qdrant.CollectionParams{VectorsConfig: vectors}}}
	}
	dot, cosine := of(qdrant.Distance_Dot, qdrant.Datatype_Default), of(qdrant.Distance_Cosine, qdrant.Datatype_Default)
	dotOfBytes, cosineOfBytes := of(qdrant.Distance_Dot, qdrant.Datatype_Uint8), of(qdrant.Distance_Cosine, qdrant.Datatype_Uint8)
	assert.ErrorContains(t, checkExactDestination(dot, cosine), "Cosine")
	assert.ErrorContains(t, checkExactDestination(cosineOfBytes, cosine), "Cosine")
	assert.NoError(t, checkExactDestination(cosine, cosine))
	assert.NoError(t, checkExactDestination(cosine, dot))
	assert.NoError(t, checkExactDestination(dotOfBytes, cosineOfBytes))
	assert.NoError(t, checkExactDestination(dot, of(qdrant.Distance_Euclid, qdrant.Datatype_Default)))
}
