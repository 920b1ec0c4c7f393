package audit

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

// sealer returns the cipher for a search at a sidecar. Its port has no TLS, so the API key is never sent there: question
// and answer are encrypted with a key that is derived from it, which also authenticates both.
func sealer(apiKey string) cipher.AEAD {
	// These fail only for other sizes.
	key, _ := hkdf.Key(sha256.New, []byte(apiKey), nil, protocol.AuditPath, 32)
	block, _ := aes.NewCipher(key)
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// Handler searches the log in a directory for callers that have one of the API keys.
func Handler(directory string, keys func() []string) http.Handler {
	var searching sync.Mutex // the sidecar has little memory
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sealed, _ := io.ReadAll(io.LimitReader(r.Body, 16<<10)) // a part does not open
		for _, key := range keys() {
			var q Query
			if text, err := sealer(key).Open(nil, nil, sealed, nil); err != nil || json.Unmarshal(text, &q) != nil {
				continue
			}
			q.Limit = min(max(1, q.Limit), MaxLimit)
			searching.Lock()
			found, err := q.inFiles(r.Context(), directory)
			searching.Unlock()
			if err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
				return
			}
			text, _ := json.Marshal(found) // it has only texts and times
			_, _ = w.Write(sealer(key).Seal(nil, nil, text, sealed))
			return
		}
		http.Error(w, "the sidecar has another API key", http.StatusForbidden)
	})
}

// AtSidecar has the sidecar at a URL search the log of its pod, whose server need not run.
func (q Query) AtSidecar(ctx context.Context, client *http.Client, base, apiKey string) (found []clusterapi.Record, err error) {
	text, _ := json.Marshal(q) // it has only texts, numbers and times
	sealed := sealer(apiKey).Seal(nil, nil, text, nil)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, base+protocol.AuditPath, bytes.NewReader(sealed))
	if err != nil {
		return nil, err
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if text, err = io.ReadAll(io.LimitReader(response.Body, 32<<20)); err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %.200s", response.Status, bytes.TrimSpace(text))
	}
	if text, err = sealer(apiKey).Open(nil, nil, text, sealed); err == nil {
		err = json.Unmarshal(text, &found)
	}
	return found, err
}
