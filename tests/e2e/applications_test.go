//go:build e2e

package e2e

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
	"github.com/qdrant-shepherd/shepherd/tests/internal/evidence"
	"github.com/qdrant-shepherd/shepherd/tests/internal/images"
	"github.com/qdrant-shepherd/shepherd/tests/internal/k8s"
	"github.com/qdrant-shepherd/shepherd/tests/internal/release"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// TestApplications: Given the production profile with values-applications.yaml; When the API key is rotated and a token is removed; Then
// each application does what it may and nothing else, old points expire, and the pods' logs name the callers.
func TestApplications(t *testing.T) {
	t.Parallel()
	c := requireCluster(t)
	requireImages(t, c, images.Shepherd)
	file, err := os.ReadFile("../../values/values-applications.yaml")
	require.NoError(t, err)
	d := prepare(t, c)
	old, fresh := d.keys["api-key"], randomKey(t)
	// The first step of a rotation changes no token.
	d.shepherd, d.keys["alt-api-key"] = true, fresh
	d.writeSecret(t)
	elsewhere := prepare(t, c).namespace
	values := []string{string(file), "auth: {tokens: {shop: {namespace: " + elsewhere + "}}}"}
	d.installThree(t, values...)

	token := func(name string) (string, error) {
		secret, err := c.CoreV1().Secrets(map[string]string{"shop": elsewhere, "support": d.namespace}[name]).Get(t.Context(), "q-qdrant-token-"+name, metav1.GetOptions{})
		if err != nil {
			return "", err
		}
		return string(secret.Data["token"]), nil
	}
	as := func(t *testing.T, name string) *clusterapi.Client {
		key, err := token(name)
		require.NoError(t, err)
		return clusterapi.New(d.peers(t)[0].Client.URL(), key)
	}
	shepherd := func(t *testing.T, args ...string) (stdout, stderr string) {
		require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "shepherd "+args[0], func(ctx context.Context) (err error) {
			stdout, stderr, err = d.command(ctx, args...)
			return err
		}), stderr)
		return stdout, stderr
	}
	point := func(id, days int) clusterapi.Object {
		return clusterapi.Object{"id": id, "vector": slices.Repeat([]int{1}, 384), "payload": clusterapi.Object{"created": time.Now().AddDate(0, 0, -days)}}
	}
	rights := func(t *testing.T) {
		ctx, shop, support := clusterapi.WithRequestID(t.Context(), "rights"), as(t, "shop"), as(t, "support")
		assert.NoError(t, shop.Upsert(ctx, "products", point(1, 0)))
		assert.NoError(t, support.Upsert(ctx, "chats", point(1, 91), point(2, 89), point(3, 0), point(4, 0)))
		assert.ErrorContains(t, support.Upsert(ctx, "products", point(2, 0)), "403")
		_, err := shop.Count(ctx, "chats", nil, false)
		assert.ErrorContains(t, err, "403")
		// The server does not audit that refusal (docs/security.md), but this one.
		_, err = shop.Collection(ctx, "chats")
		assert.ErrorContains(t, err, "403")
		d.awaitLog(t, "q-qdrant-0", "shepherd-audit", timeouts.Rollout, `"subject":"shop"`, `"tracing_id":"rights"`, `"collection":"chats"`, `"denied"`)
		d.awaitLog(t, "q-qdrant-0", "shepherd-audit", timeouts.Rollout, `"subject":"support"`, `"tracing_id":"rights"`, `"collection":"chats"`, `"ok"`)
	}
	shepherd(t, "apply", "--plan")
	shepherd(t, "token", "--wait", "--settle=1s")
	d.awaitActive(t, marks.TokenCollection, 3)
	evidence.Run(t, "rights", rights)

	evidence.Run(t, "a_key_rotation", func(t *testing.T) {
		x := d.beginLedgerOf(t, 2, 1)
		use := func() {
			key, err := token("support")
			require.NoError(t, err)
			x.UseAPIKey(key)
		}
		renewed := func(change func()) {
			before, err := token("support")
			require.NoError(t, err)
			change()
			require.NoError(t, k8s.Poll(t.Context(), timeouts.Rollout, "a new token", func(context.Context) error {
				if now, err := token("support"); err != nil || now != before {
					return err
				}
				return errors.New("not yet")
			}))
			shepherd(t, "token", "--wait", "--settle=1s")
			use()
		}
		values = append(values, "auth: {tokens: {support: {collections: {"+x.collection+": write}}}}")
		renewed(func() { d.Upgrade(t, release.Chart, d.values(t, values...)) })
		renewed(func() {
			d.keys["api-key"], d.keys["alt-api-key"] = fresh, old
			d.writeSecret(t)
			d.roll(t, append(values, "auth: {revision: 1}")...)
		})
		delete(d.keys, "alt-api-key")
		d.writeSecret(t)
		values = append(values, "auth: {revision: 2}")
		d.roll(t, values...)
		x.requireNothingLost(t, 3)
		rights(t)
	})
	evidence.Run(t, "revocation_and_retention", func(t *testing.T) {
		before, shop, support := uids(d.Pods(t)), as(t, "shop"), as(t, "support")
		expectDenials(d.namespace) // the old tend outlives the Role of the removed token
		// tend restarts, and begins with a run of the retention.
		d.Upgrade(t, release.Chart, d.values(t, append(values, "auth: {tokens: {shop: null}}")...))
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			assert.ErrorContains(c, shop.Upsert(t.Context(), "products", point(1, 0)), "401")
			page, err := support.Scroll(t.Context(), "chats", clusterapi.ScrollRequest{})
			require.NoError(c, err)
			require.Len(c, page.Points, 3)
			assert.Equal(c, clusterapi.NumID(2), page.Points[0].ID)
		}, timeouts.Rollout, time.Second)
		assert.Equal(t, before, uids(d.Pods(t)), "no server restarts")
	})
	evidence.Run(t, "the_audit_log_while_a_peer_is_down", func(t *testing.T) {
		hold := []byte(`{"metadata": {"annotations": {"` + protocol.AnnotationHold + `": "true"}}}`)
		_, err := c.CoreV1().PersistentVolumeClaims(d.namespace).Patch(t.Context(), "qdrant-storage-q-qdrant-2", types.MergePatchType, hold, metav1.PatchOptions{})
		require.NoError(t, err)
		require.NoError(t, c.CoreV1().Pods(d.namespace).Delete(t.Context(), "q-qdrant-2", metav1.DeleteOptions{}))
		d.awaitLog(t, "q-qdrant-2", "shepherd-start", timeouts.Rollout, "wait-hold")
		stdout, stderr := shepherd(t, "audit", "--subject=shop", "--denied")
		assert.Contains(t, stdout, "chats")
		assert.Contains(t, stderr, "The entries of q-qdrant-2 are missing")
	})
}
