package proxychecks

import (
	"net/http"
	"strings"
)

// grpcCodes has the code of gRPC for each status of a refusal.
var grpcCodes = map[int]string{
	http.StatusBadRequest:            "3",
	http.StatusRequestEntityTooLarge: "3",
	http.StatusForbidden:             "7",
	http.StatusConflict:              "9",
	http.StatusBadGateway:            "14",
	http.StatusServiceUnavailable:    "14",
	http.StatusUnauthorized:          "16",
}

func isGRPC(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/qdrant.") }
