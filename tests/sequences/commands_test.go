package sequences

import (
	"bytes"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/vectorcommand"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/command"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/connect"
	"github.com/qdrant-shepherd/shepherd/tests/internal/objectstore"
)

// shepherd runs a command in a region, and returns its output and whether it has succeeded.
func (w *world) shepherd(r *region, args ...string) (output string, succeeded bool) {
	env := objectstore.Keys(objectstore.Root)
	env["SHEPHERD_ENDPOINT"] = w.store.URL
	env["SHEPHERD_REGION"] = "us-east-1"
	env["SHEPHERD_BUCKET"] = objectstore.Bucket
	env["SHEPHERD_API_KEY"] = apiKey
	env["SHEPHERD_LOG_LEVEL"] = "warn"
	var out, log bytes.Buffer
	process := command.Process{Env: func(name string) string { return env[name] }, Out: &out, Err: &log, Dial: connect.Dial}
	code := command.Run(w.t.Context(), "1.2.3", slices.Concat(args, []string{r.urlFlag()}), process)
	output = out.String() + log.String()
	w.note("%s$ shepherd %s (exit %d)\n%s", r.name, strings.Join(args, " "), code, output)
	return output, code == 0
}

// vector runs a command of the client, which reaches only the primary: the proxy of the other region refuses writes.
func (w *world) vector(args ...string) (succeeded bool) {
	env := map[string]string{"QDRANT_TARGET": w.primary.Servers[0].GRPC(), "QDRANT_API_KEY": apiKey, "QDRANT_TIMEOUT": "5m"}
	var out, log bytes.Buffer
	streams := commandline.Streams{Out: &out, Err: &log}
	root := vectorcommand.Root("1.2.3", func(name string) string { return env[name] }, streams)
	code := commandline.Run(w.t.Context(), root, args, streams)
	w.note("%s$ vector %s (exit %d)\n%s%s", w.primary.name, strings.Join(args, " "), code, &out, &log)
	return code == 0
}

// tend makes one pass in a region. It may report problems, such as an alias that is gone.
func (w *world) tend(r *region) {
	report := func(text string) { w.note("tend of %s: %s", r.name, text) }
	for _, reconciler := range r.reconcilers(report) {
		problems, err := reconciler.Reconcile(w.t.Context())
		for _, problem := range problems {
			report(problem.Error())
		}
		if err != nil {
			w.t.Fatalf("tend of %s: %v", r.name, err)
		}
		r.settle()
	}
	for name, signed := range r.tokens() {
		if signed != "" {
			w.delivered[signed] = name
		}
	}
}

func (w *world) reconcile() bool {
	w.tend(w.primary)
	w.tend(w.standby)
	return true
}
