package up

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/programtest"
)

// containerdStore is Docker with the containerd image store: a node imports an archive only if it was saved for one
// platform. The names of the imported images go into a file for each node.
const containerdStore = `#!/bin/sh
case "$*" in
-v) echo Docker version 29.0.0 ;;
ps*) printf 'up-control-plane\nup-worker\n' ;;
inspect*up-control-plane) echo control-plane ;;
inspect*up-worker) echo worker ;;
"save --platform"*) echo "$4" ;;
save*) echo index ;;
*"config dump") printf 'version = 3\n[plugins."io.containerd.cri.v1.images"]\nsnapshotter = "overlayfs"\n' ;;
*"images import"*)
	read -r image
	[ "$image" != index ] || { echo 'ctr: content digest sha256:0: not found'; exit 1; }
	echo "$image" >>"${0%/*}/$4" ;;
esac
`

func TestImagesAreLoadedFromTheContainerdImageStore(t *testing.T) {
	path := t.TempDir()
	t.Setenv("PATH", path)
	programtest.Write(t, filepath.Join(path, "docker"), []byte(containerdStore))
	script(t, path, "make", "built", 0)
	script(t, path, "kind", "another-cluster", 0)
	settings := newSettings(t)
	settings.Root = "../../../.."

	require.NoError(t, (&kind{settings: settings, cluster: "up"}).begin(t.Context(), &screen{out: io.Discard}))

	imported, err := os.ReadFile(filepath.Join(path, "up-worker"))
	require.NoError(t, err)
	assert.Regexp(t, `^docker.io/qdrant/qdrant:v\S+\ndocker.io/nginx/\S+\n`+shepherdImage+`\n$`, string(imported))
	assert.NoFileExists(t, filepath.Join(path, "up-control-plane"))
}
