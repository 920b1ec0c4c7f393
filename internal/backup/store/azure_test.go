package store

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These tests have what Azurite lacks: versions and immutability. tests/stores has the rest.

var onAzure = Config{Provider: Azure, Account: "acct"}

func writeBlobs(w io.Writer, blobs, next string) {
	_, _ = fmt.Fprintf(w, "<EnumerationResults><Blobs>%s</Blobs><NextMarker>%s</NextMarker></EnumerationResults>", blobs, next)
}

func blobVersion(id string, current bool, properties string) string {
	const format = "<Blob><Name>a</Name><VersionId>%s</VersionId><IsCurrentVersion>%t</IsCurrentVersion><Properties>%s</Properties></Blob>"
	return fmt.Sprintf(format, id, current, properties)
}

func retainedFor(d time.Duration) string {
	return "<ImmutabilityPolicyUntilDate>" + time.Now().Add(d).UTC().Format(http.TimeFormat) + "</ImmutabilityPolicyUntilDate>"
}

func TestDeleteOnAzure(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		blobs, refusal string
		deleted        []string
		want           error
	}{
		"no versions":        {blobs: blobVersion("", false, ""), deleted: []string{""}},
		"two versions":       {blobs: blobVersion("1", false, "") + blobVersion("2", true, ""), deleted: []string{"versionid=1", "", "versionid=2"}},
		"a hidden version":   {blobs: blobVersion("1", false, ""), deleted: []string{"versionid=1"}},
		"an expired lock":    {blobs: blobVersion("1", true, retainedFor(-time.Hour)), deleted: []string{"", "versionid=1"}},
		"a locked version":   {blobs: blobVersion("1", true, retainedFor(time.Hour)), want: ErrLocked},
		"a legal hold":       {blobs: blobVersion("1", true, "<LegalHold>true</LegalHold>"), want: ErrLocked},
		"a locked container": {blobs: blobVersion("", false, ""), refusal: "BlobImmutableDueToPolicy", want: ErrLocked},
	} {
		var deleted []string
		s := mocked(t, onAzure, "", func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, "acct.blob.core.windows.net", r.Host)
			switch {
			case r.FormValue("marker") == "second":
				writeBlobs(w, c.blobs, "")
			case r.Method == http.MethodGet:
				for _, detail := range []string{"versions", "immutabilitypolicy", "legalhold"} {
					assert.Contains(t, r.FormValue("include"), detail)
				}
				writeBlobs(w, "", "second")
			case c.refusal != "":
				failWith(w, http.StatusConflict, c.refusal)
			default:
				deleted = append(deleted, r.URL.RawQuery)
				w.WriteHeader(http.StatusAccepted)
			}
		})
		require.ErrorIs(t, s.Delete(t.Context(), "a"), c.want, name)
		assert.Equal(t, c.deleted, deleted, name)
	}
}

func TestTheLockOfAVersionOnAzure(t *testing.T) {
	t.Parallel()
	until, err := mocked(t, onAzure, "", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Ms-Immutability-Policy-Until-Date", "Tue, 01 Jan 2030 00:00:00 GMT")
	}).LockedUntil(t.Context(), "a")
	require.NoError(t, err)
	assert.Equal(t, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), until.UTC())
}

func TestARepeatedWriteIntoAnImmutableContainer(t *testing.T) {
	t.Parallel()
	s := mocked(t, onAzure, "", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			failWith(w, http.StatusConflict, "BlobImmutableDueToPolicy")
			return
		}
		writeBlobs(w, blobVersion("", true, "<Content-Length>3</Content-Length><Content-MD5>"+checksum([]byte("old"))+"</Content-MD5>"), "")
	})
	assert.NoError(t, s.Put(t.Context(), "a", []byte("old")))
	assert.ErrorIs(t, s.Put(t.Context(), "a", []byte("new")), ErrLocked)
}

func TestTheAccountKeyIsReadForEachRequest(t *testing.T) {
	t.Parallel()
	c := onAzure
	c.Credentials.Directory = t.TempDir()
	s := mocked(t, c, "", func(w http.ResponseWriter, _ *http.Request) { writeBlobs(w, "", "") })
	for key, want := range map[string]error{"": ErrDenied, "no base64": ErrDenied, "AAAA\n": nil} {
		require.NoError(t, os.WriteFile(filepath.Join(c.Credentials.Directory, azureKey), []byte(key), 0o600))
		_, err := s.List(t.Context(), "")
		assert.ErrorIs(t, err, want, key)
	}
}
