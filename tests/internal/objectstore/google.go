package objectstore

import (
	"bytes"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// google is a mock of a bucket of Google Cloud Storage with versions. It has the XML API for contents, and the JSON API.
type google struct {
	retention time.Duration

	mu sync.Mutex
	// generations are in the order of their keys, the oldest first.
	generations []*generation
	uploads     map[string]googleUpload
}

type generation struct {
	key, id  string
	content  []byte
	replaced bool
	created  time.Time
}

type googleUpload struct {
	key string
	// parts are the contents by their ETags.
	parts map[string][]byte
}

// StartGoogle runs a mock of Google Cloud Storage on a loopback port until the test ends. retention is the policy of its
// bucket; 0 means none.
func StartGoogle(t testing.TB, retention time.Duration) store.Config {
	t.Helper()
	g := &google{retention: retention, uploads: map[string]googleUpload{}}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /storage/v1/b/"+Bucket+"/o", g.list)
	routes.HandleFunc("GET /storage/v1/b/"+Bucket+"/o/{key}", g.describe)
	routes.HandleFunc("DELETE /storage/v1/b/"+Bucket+"/o/{key}", g.delete)
	routes.HandleFunc("GET /"+Bucket+"/{$}", g.listUploads)
	routes.HandleFunc("/"+Bucket+"/{key...}", g.content)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+password {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		routes.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return store.Config{Provider: store.Google, Endpoint: server.URL, Bucket: Bucket, CA: Certificate(server), Credentials: GoogleIdentity(t, password)}
}

// GoogleIdentity returns credentials that lead to a mock of the metadata server, which hands out a token.
func GoogleIdentity(t testing.TB, token string) store.Credentials {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Metadata-Flavor") != "Google" || r.URL.Path != "/computeMetadata/v1/instance/service-accounts/default/token" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		writeJSON(w, http.StatusOK, map[string]any{"access_token": token, "token_type": "Bearer", "expires_in": 3599})
	}))
	t.Cleanup(server.Close)
	return Variables(map[string]string{"GCE_METADATA_HOST": server.Listener.Addr().String()})
}

func (g *google) live(key string) *generation {
	for _, one := range g.generations {
		if one.key == key && !one.replaced {
			return one
		}
	}
	return nil
}

func (g *google) add(key string, content []byte) {
	if old := g.live(key); old != nil {
		old.replaced = true
	}
	g.generations = append(g.generations, &generation{key: key, id: rand.Text(), content: content, created: time.Now()})
	slices.SortStableFunc(g.generations, func(a, b *generation) int { return strings.Compare(a.key, b.key) })
}

func checksum(content []byte) string {
	sum := md5.Sum(content)
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (g *google) content(w http.ResponseWriter, r *http.Request) {
	key, query := r.PathValue("key"), r.URL.Query()
	body, _ := io.ReadAll(r.Body)
	sum := r.Header.Get("Content-MD5")
	switch {
	case sum != "" && sum != checksum(body):
		refuseInXML(w, http.StatusBadRequest, "BadDigest")
	case query.Has("uploads"):
		id := rand.Text()
		g.uploads[id] = googleUpload{key: key, parts: map[string][]byte{}}
		_, _ = fmt.Fprintf(w, "<InitiateMultipartUploadResult><UploadId>%s</UploadId></InitiateMultipartUploadResult>", id)
	case query.Has("uploadId"):
		g.continueUpload(w, r.Method, query.Get("uploadId"), body)
	case r.Method == http.MethodPut:
		g.add(key, body)
	case g.live(key) == nil:
		refuseInXML(w, http.StatusNotFound, "NoSuchKey")
	default:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(g.live(key).content))
	}
}

func (g *google) continueUpload(w http.ResponseWriter, method, id string, body []byte) {
	upload, exists := g.uploads[id]
	switch {
	case !exists:
		refuseInXML(w, http.StatusNotFound, "NoSuchUpload")
	case method == http.MethodPut:
		tag := rand.Text()
		upload.parts[tag] = body
		w.Header().Set("ETag", strconv.Quote(tag))
	case method == http.MethodDelete:
		delete(g.uploads, id)
		w.WriteHeader(http.StatusNoContent)
	default:
		var list struct{ Part []struct{ ETag string } }
		if err := xml.Unmarshal(body, &list); err != nil {
			refuseInXML(w, http.StatusBadRequest, "MalformedCompleteMultipartUploadRequest")
			return
		}
		var content []byte
		for _, part := range list.Part {
			content = append(content, upload.parts[part.ETag]...)
		}
		g.add(upload.key, content)
		delete(g.uploads, id)
		_, _ = io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>"+Bucket+"</Bucket></CompleteMultipartUploadResult>")
	}
}

func (g *google) listUploads(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, "<ListMultipartUploadsResult>")
	for id, upload := range g.uploads {
		_, _ = fmt.Fprintf(w, "<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>", upload.key, id)
	}
	_, _ = io.WriteString(w, "</ListMultipartUploadsResult>")
}

func (g *google) resource(one *generation) map[string]any {
	resource := map[string]any{"name": one.key, "generation": one.id, "size": strconv.Itoa(len(one.content)), "md5Hash": checksum(one.content)}
	if g.retention > 0 {
		resource["retentionExpirationTime"] = one.created.Add(g.retention)
	}
	return resource
}

// list has one entry on each page, so that every test needs the next pages.
func (g *google) list(w http.ResponseWriter, r *http.Request) {
	prefix := r.FormValue("prefix")
	var pages []map[string]any
	listed := map[string]bool{}
	for _, one := range g.generations {
		rest, matches := strings.CutPrefix(one.key, prefix)
		folder, _, nested := strings.Cut(rest, "/")
		switch {
		case !matches, one.replaced && r.FormValue("versions") != "true":
		case !nested || r.FormValue("delimiter") != "/":
			pages = append(pages, map[string]any{"items": []any{g.resource(one)}})
		case !listed[folder]:
			listed[folder] = true
			pages = append(pages, map[string]any{"prefixes": []string{prefix + folder + "/"}})
		}
	}
	number, _ := strconv.Atoi(r.FormValue("pageToken"))
	page := map[string]any{}
	if number < len(pages) {
		page = pages[number]
		page["nextPageToken"] = strconv.Itoa(number + 1)
	}
	writeJSON(w, http.StatusOK, page)
}

func (g *google) describe(w http.ResponseWriter, r *http.Request) {
	one := g.live(r.PathValue("key"))
	if one == nil {
		refuseInJSON(w, http.StatusNotFound, "notFound")
		return
	}
	writeJSON(w, http.StatusOK, g.resource(one))
}

func (g *google) delete(w http.ResponseWriter, r *http.Request) {
	i := slices.IndexFunc(g.generations, func(one *generation) bool {
		return one.key == r.PathValue("key") && one.id == r.FormValue("generation")
	})
	switch {
	case i < 0:
		refuseInJSON(w, http.StatusNotFound, "notFound")
	case time.Since(g.generations[i].created) < g.retention:
		refuseInJSON(w, http.StatusForbidden, "retentionPolicyNotMet")
	default:
		g.generations = slices.Delete(g.generations, i, i+1)
		w.WriteHeader(http.StatusNoContent)
	}
}

func refuseInXML(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>no</Message></Error>", code)
}

func refuseInJSON(w http.ResponseWriter, status int, reason string) {
	writeJSON(w, status, map[string]any{"error": map[string]any{"message": "no", "errors": []map[string]string{{"reason": reason}}}})
}
