package objectstore

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// Variables returns credentials that have only these variables.
func Variables(env map[string]string) store.Credentials {
	return store.Credentials{Env: func(name string) string { return env[name] }}
}

// Certificate returns that of a server as PEM. All servers of httptest have the same.
func Certificate(server *httptest.Server) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
}

func writeJSON(w http.ResponseWriter, status int, body map[string]any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}
