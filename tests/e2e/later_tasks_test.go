//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestLaterTasks: Given a production release without TLS, and its backup; When the manual's steps make and refresh a staging copy,
// and turn on TLS for clients; Then the copy has the points, and the release serves all of its own over TLS.
func TestLaterTasks(t *testing.T) {
	c := requireCluster(t)
	_, store := startBackupStore(t, c)
	identity := objectstore.NewIdentity(t)
	d := installShepherd(t, c, store, fmt.Sprintf("backup: {encryption: {recipients: [%s]}}", identity.Recipient))
	d.createStoreSecret(t, "backup", "")
	x := d.beginSlowLedger(t, 2, 1)
	x.judge(t)
	d.shell(t, "", "kubectl shepherd backup")

	evidence.Run(t, "a_staging_copy", func(t *testing.T) {
		blocks := runbookFrom(t, "staging.md", "")
		install, restore, refresh := blocks[0], blocks[1], blocks[2]
		set := regexp.MustCompile(`--set \S+`).FindString(install)
		repository, tag, _ := strings.Cut(images.Shepherd, ":")
		ownImage := fmt.Sprintf("shepherd: {image: {repository: %s, tag: %s, pullPolicy: Never}}", repository, tag)
		staging := prepare(t, c)
		staging.shepherd, staging.keys["api-key"] = true, ""
		staging.Install(t, release.Chart, release.Values{
			Files: []string{"values/values-dev.yaml"}, YAML: []string{store, ownImage, images.QdrantValues()}, Args: strings.Fields(set),
		})
		staging.WaitReady(t, 1)

		_, port, err := net.SplitHostPort(qdrantprocess.FreeAddress(t))
		require.NoError(t, err)
		secret := runbookFrom(t, "restore.md", "Prepare")[0]
		script := "PREFIX=" + d.namespace + "/q-qdrant\n" + secret + restore + strings.ReplaceAll(refresh, "7333", port)
		said := staging.shell(t, filepath.Dir(identity.File), script)
		assert.Equal(t, 2, strings.Count(said, "restored 1 collections"))
		x.Judge(t.Context(), staging.peers(t)).RequireNoLostWrites(t)
	})
	evidence.Run(t, "tls_for_clients", func(t *testing.T) {
		values := keeping("{tls: {mode: strict, p2p: false, issuer: shepherd}, replicas: 3}")
		require.ErrorContains(t, d.UpgradeE(t, release.Chart, values), "scale the StatefulSet to 0 first")
		require.NoError(t, d.scale(t.Context(), 0))
		d.awaitPods(t, 0, timeouts.Rollout)
		d.Upgrade(t, release.Chart, values)
		d.WaitReady(t, 3)
		d.followTrust(t)
		x.judge(t)
		d.beginSlowLedger(t, 2, 1).requireNothingLost(t, 3)
	})
}
