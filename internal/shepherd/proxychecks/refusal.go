package proxychecks

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/grpcwire"
)

// skip is the last remedy of a refusal. nginx keeps such a request away from this process, unless it could stop the consensus.
const skip = "send the header X-Skip-Checks: true"

// orSkip returns that remedy for the requests that it keeps away.
func (k kind) orSkip() string {
	if k == creation || k == shardKey {
		return ""
	}
	return ", or " + skip
}

// refusal is an answer instead of the server's.
type refusal struct {
	status  int
	message string
}

func (r refusal) Error() string { return r.message }

// refusalFor turns any error into an answer. What is not known to last can be repeated.
func refusalFor(err error, asked kind) refusal {
	if known, is := errors.AsType[refusal](err); is {
		return known
	}
	return refusal{http.StatusServiceUnavailable, "the proxy cannot check the request, and nothing was changed: " + err.Error() + "; repeat it" + asked.orSkip()}
}

// refusedKey returns the server's own answer if it has refused the caller's key, and otherwise the error as it is. Each first
// question of a check needs no more rights than the request itself.
func refusedKey(err error) error {
	if answer, is := errors.AsType[*clusterapi.Error](err); is && clusterapi.RefusesKey(answer.Status) {
		return refusal{answer.Status, answer.Message}
	}
	return err
}

func (r refusal) write(w http.ResponseWriter, to *http.Request) {
	if isGRPC(to) {
		w.Header().Set("Content-Type", grpcwire.ContentType)
		w.Header().Set("Grpc-Status", grpcCodes[r.status])
		w.Header().Set("Grpc-Message", url.PathEscape(r.message))
		return
	}
	// Strings always encode.
	body, _ := json.Marshal(map[string]any{"status": map[string]string{"error": r.message}, "time": 0})
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	// nginx may still be sending a snapshot. It stops at the answer, but would miss that if the connection were reset.
	control := http.NewResponseController(w)
	_ = errors.Join(control.EnableFullDuplex(), control.SetReadDeadline(time.Now().Add(bodyTimeout)))
	w.WriteHeader(r.status)
	_, _ = w.Write(body) // the caller may have gone
	_ = control.Flush()
	_, _ = io.Copy(io.Discard, to.Body)
}
