package publish

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"
)

func TestTheKrewManifestNamesEachArchive(t *testing.T) {
	out, err := shell(t)(`for file in shepherd_1.2.3_darwin_arm64/shepherd shepherd_1.2.3_windows_amd64/shepherd.exe; do
		name=${file%/*}; mkdir "$T/$name"; touch "$T/$file" "$T/$name/LICENSE"; tar -czf "$T/$name.tar.gz" -C "$T" "$name"
	done
	scripts/krew.sh "$T" 1.2.3`)
	require.NoError(t, err, out)
	var manifest struct {
		Spec struct {
			Platforms []struct {
				Selector         struct{ MatchLabels struct{ OS, Arch string } }
				URI, Sha256, Bin string
			}
		}
	}
	require.NoError(t, yaml.Unmarshal([]byte(out), &manifest))
	binaries := map[string]string{}
	for _, p := range manifest.Spec.Platforms {
		archive, err := os.ReadFile(filepath.Join(os.Getenv("T"), path.Base(p.URI)))
		require.NoError(t, err)
		assert.Equal(t, fmt.Sprintf("%x", sha256.Sum256(archive)), p.Sha256)
		binaries[p.Selector.MatchLabels.OS+"/"+p.Selector.MatchLabels.Arch] = p.Bin
	}
	assert.Equal(t, map[string]string{"darwin/arm64": "shepherd_1.2.3_darwin_arm64/shepherd", "windows/amd64": "shepherd_1.2.3_windows_amd64/shepherd.exe"}, binaries)
}
