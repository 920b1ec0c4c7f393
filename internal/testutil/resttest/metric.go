package resttest

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
)

// Metric returns the value of a series of the process that serves its metrics at an address. It is 0 if the series is
// missing, or the process does not listen yet.
func Metric(t testing.TB, address, series string) float64 {
	page, _ := Send(t.Context(), http.DefaultClient, "", http.MethodGet, "http://"+address+"/metrics", nil)
	_, rest, _ := strings.Cut(page.Text, "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	value, _ := strconv.ParseFloat(text, 64)
	return value
}
