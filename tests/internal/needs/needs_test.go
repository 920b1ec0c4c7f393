package needs

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/qdrant-shepherd/shepherd/tools/suites/suitefile"
)

func TestDeclared(t *testing.T) {
	file := suitefile.File{Suites: []suitefile.Suite{
		{Name: "volumes", Tests: []string{"TestVolumes"}, Needs: []string{CSI}},
		{Name: "backups", Tests: []string{"TestBackups"}, Needs: []string{MinIO}},
	}}
	assert.NoError(t, Declared(file, "TestVolumes", CSI))
	assert.EqualError(t, Declared(file, "TestVolumes", MinIO), "TestVolumes needs minio; add it to the needs of suite volumes in tests/e2e/suites.yaml")
}
