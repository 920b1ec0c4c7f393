package certs

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/testutil/certificatetest"
)

func TestACAThatExpiresFirst(t *testing.T) {
	t.Parallel()
	day := time.Now().Add(24 * time.Hour)
	for limitedBy, end := range map[string]time.Time{"": day.Add(-time.Hour), "CN=tests": day.AddDate(0, 3, 0)} {
		c := certificatetest.NewAuthority(t).Issue(t, x509.Certificate{NotAfter: end})
		files, err := ParseFiles(c.Chain, c.Key, c.Authority)
		require.NoError(t, err)
		port := files.Describe(6333, files.Chain)
		assert.Equal(t, limitedBy, port.LimitedBy)
		assert.WithinDuration(t, day, port.Expires, 2*time.Hour)
		assert.Equal(t, port.Expires, FirstToExpire(slices.Concat(files.Chain, files.Authorities), nil).NotAfter, "the same as an intermediate")

		renewed := *files.Authorities[0]
		renewed.NotAfter = day.AddDate(1, 0, 0)
		assert.Same(t, files.Chain[0], FirstToExpire(files.Chain, append(files.Authorities, &renewed)))
	}
}
