// Package vectorconfig reads the vectors from the configuration of a collection.
package vectorconfig

import (
	"cmp"

	"github.com/qdrant/go-client/qdrant"
)

// Dense returns a collection's vectors by name, the unnamed one as "".
func Dense(info *qdrant.CollectionInfo) map[string]*qdrant.VectorParams {
	config := info.GetConfig().GetParams().GetVectorsConfig()
	if single := config.GetParams(); single != nil {
		return map[string]*qdrant.VectorParams{"": single}
	}
	return config.GetParamsMap().GetMap()
}

// Sparse returns a collection's sparse vectors by name.
func Sparse(info *qdrant.CollectionInfo) map[string]*qdrant.SparseVectorParams {
	return info.GetConfig().GetParams().GetSparseVectorsConfig().GetMap()
}

// DefaultDatatype is that of a vector whose configuration names none.
const DefaultDatatype = qdrant.Datatype_Float32

// Datatype returns the one in which the server stores a vector.
func Datatype(params *qdrant.VectorParams) qdrant.Datatype {
	return cmp.Or(params.GetDatatype(), DefaultDatatype)
}
