//go:build compose

package alerts

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/api"
	prometheusv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/qdrant-shepherd/shepherd/client/childprocess"
	"github.com/qdrant-shepherd/shepherd/client/qdrantprocess"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/resttest"
	"github.com/qdrant-shepherd/shepherd/internal/testutil/waittest"
	"github.com/qdrant-shepherd/shepherd/tests/internal/chart"
	"github.com/qdrant-shepherd/shepherd/tests/internal/timeouts"
)

// interval is the time between two scrapes and between two evaluations.
const interval = 2 * time.Second

// prometheus is a Prometheus process with the rules of the releases that exist at the moment.
type prometheus struct {
	api            prometheusv1.API
	url, directory string
	monitors       map[string]monitor

	mu      sync.Mutex
	targets map[string]map[string]string // the labels of the metrics ports, by address
}

func startPrometheus(t *testing.T, program string) *prometheus {
	t.Helper()
	address := qdrantprocess.FreeAddress(t)
	p := &prometheus{url: "http://" + address, directory: t.TempDir(), targets: map[string]map[string]string{}}
	p.monitors = renderMonitors(t)
	client, err := api.NewClient(api.Config{Address: p.url})
	require.NoError(t, err)
	p.api = prometheusv1.NewAPI(client)
	require.NoError(t, p.writeConfig())
	command := exec.CommandContext(context.WithoutCancel(t.Context()), program, "--config.file=prometheus.yaml", "--storage.tsdb.path=data",
		"--web.enable-lifecycle", "--web.listen-address="+address)
	command.Dir = p.directory
	log := filepath.Join(p.directory, "prometheus.log")
	process, err := childprocess.Start(command, childprocess.Files{Log: log})
	require.NoError(t, err)
	t.Cleanup(func() {
		process.Kill()
		if t.Failed() {
			text, _ := os.ReadFile(log)
			t.Logf("the end of Prometheus' log:\n%s", text[max(0, len(text)-4000):])
		}
	})
	eventually(t, "Prometheus to start", func(ctx context.Context) error {
		_, err := p.api.Buildinfo(ctx)
		return err
	})
	return p
}

// renderRules renders the alerts of a release with the given settings. They fire after two evaluations.
func renderRules(t *testing.T, namespace, alerts string) []byte {
	t.Helper()
	settings := map[string]any{}
	require.NoError(t, yaml.Unmarshal([]byte(alerts), &settings))
	for _, name := range ownAlerts(t) {
		of, _ := settings[name].(map[string]any)
		if of == nil {
			of = map[string]any{}
		}
		of["for"] = interval.String()
		settings[name] = of
	}
	values, err := yaml.Marshal(map[string]any{
		"shepherd":      map[string]any{"enabled": true, "image": map[string]any{"repository": "shepherd"}},
		"slo":           map[string]any{"collections": map[string]any{"words": map[string]any{"recall": 0.95}}},
		"proxy":         map[string]any{"enabled": true, "only": true},
		"networkPolicy": map[string]any{"enabled": true},
		"standby":       map[string]any{"role": "standby", "source": "http://primary.invalid"},
		"metrics":       map[string]any{"prometheusRule": map[string]any{"enabled": true, "alerts": settings}},
	})
	require.NoError(t, err)
	rules, err := yaml.Marshal(chart.Render(t, string(values), chart.Into(namespace)).PrometheusRule(t, chart.Fullname).Spec)
	require.NoError(t, err)
	return rules
}

func (p *prometheus) writeConfig() error {
	// The jobs stay, because Prometheus ends the series of a target that is removed, but not those of a removed job.
	var jobs []any
	for _, port := range slices.Sorted(maps.Keys(p.monitors)) {
		jobs = append(jobs, p.monitors[port].scrapeConfig(p.targets))
	}
	config, err := yaml.Marshal(map[string]any{
		"global":         map[string]any{"scrape_interval": interval.String(), "scrape_timeout": interval.String(), "evaluation_interval": interval.String()},
		"rule_files":     []string{rulesFile("*")},
		"scrape_configs": jobs,
	})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(p.directory, "prometheus.yaml"), config, 0o600)
}

// change changes the files of rules or the targets, and has Prometheus read them.
func (p *prometheus) change(t *testing.T, do func()) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
	require.NoError(t, p.writeConfig())
	answer, err := resttest.SendJSON(context.WithoutCancel(t.Context()), "", http.MethodPost, p.url+"/-/reload", "")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, answer.StatusCode, "reloading the configuration")
}

// scraped returns an error until all targets of the namespace are up.
func (p *prometheus) scraped(ctx context.Context, namespace string) error {
	p.mu.Lock()
	want := 0
	for _, labels := range p.targets {
		if labels["namespace"] == namespace {
			want++
		}
	}
	p.mu.Unlock()
	result, _, _, err := p.api.Query(ctx, fmt.Sprintf(`up{namespace=%q} == 1`, namespace), time.Time{})
	if err != nil {
		return err
	}
	if up, _ := result.(model.Vector); len(up) != want {
		return fmt.Errorf("%d of %d targets are up", len(up), want)
	}
	return nil
}

// alerts returns the alerts of a namespace by their names.
func (p *prometheus) alerts(ctx context.Context, namespace string) (map[string]prometheusv1.AlertingRule, error) {
	loaded, err := p.api.Rules(ctx, nil)
	if err != nil {
		return nil, err
	}
	found := map[string]prometheusv1.AlertingRule{}
	for _, group := range loaded.Groups {
		if filepath.Base(group.File) != rulesFile(namespace) {
			continue
		}
		for _, rule := range group.Rules {
			alert, _ := rule.(prometheusv1.AlertingRule)
			if alert.Health == prometheusv1.RuleHealthBad {
				return nil, fmt.Errorf("%s cannot be evaluated: %s", alert.Name, alert.LastError)
			}
			found[alert.Name] = alert
		}
	}
	return found, nil
}

func rulesFile(namespace string) string { return namespace + ".rules.yaml" }

var (
	polling    = waittest.Poll{Within: timeouts.Patience, Every: 250 * time.Millisecond}
	eventually = polling.Eventually
)

// release is what a fault happens to: servers, shepherd or both, in a namespace.
type release struct {
	*prometheus
	namespace string
	server    string // the path of Qdrant's binary
	fired     []string
}

// newRelease adds the rules of a release until the end of the test.
func newRelease(t *testing.T, p *prometheus, namespace, alerts, server string) *release {
	t.Helper()
	r := &release{prometheus: p, namespace: namespace, server: server}
	rules := renderRules(t, namespace, alerts)
	file := filepath.Join(p.directory, rulesFile(namespace))
	p.change(t, func() { require.NoError(t, os.WriteFile(file, rules, 0o600)) })
	t.Cleanup(func() {
		r.scrapeNothing(t)
		p.change(t, func() { assert.NoError(t, os.Remove(file)) })
	})
	return r
}

// keepMetrics writes what the targets export to artifacts/alerts.
func (r *release) keepMetrics(t *testing.T) {
	t.Helper()
	directory := filepath.Join(chart.Root(), "artifacts", "alerts", r.namespace)
	if !assert.NoError(t, os.MkdirAll(directory, 0o755)) {
		return
	}
	r.mu.Lock()
	targets := maps.Clone(r.targets)
	r.mu.Unlock()
	client := http.Client{Timeout: 10 * time.Second}
	for address, labels := range targets {
		if labels["namespace"] != r.namespace {
			continue
		}
		response, err := client.Get("http://" + address + "/metrics") //nolint:noctx // it has a timeout
		if err != nil {
			t.Logf("%s does not answer: %v", labels["pod"], err)
			continue
		}
		text, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		assert.NoError(t, os.WriteFile(filepath.Join(directory, labels["pod"]+"-"+labels["container"]+".txt"), text, 0o600))
	}
	t.Logf("the metrics are in %s", directory)
}

// scrape adds the metrics port of a container, with the labels that the operator gives it.
func (r *release) scrape(t *testing.T, pod, container, address string) {
	t.Helper()
	address = strings.TrimPrefix(address, "http://")
	r.change(t, func() {
		r.targets[address] = operatorLabels(r.namespace, pod, container)
	})
}

// scrapeNothing removes all targets of the release.
func (r *release) scrapeNothing(t *testing.T) {
	t.Helper()
	r.change(t, func() {
		maps.DeleteFunc(r.targets, func(_ string, labels map[string]string) bool { return labels["namespace"] == r.namespace })
	})
}

// fires checks that the alerts do not fire before the fault and do after it.
func (r *release) fires(t *testing.T, cause func(), names ...string) {
	t.Helper()
	r.quiet(t, names)
	cause()
	for _, name := range names {
		err := polling.Until(t.Context(), "alert "+name, func(ctx context.Context) error { return r.firing(ctx, name) })
		if err != nil {
			r.keepMetrics(t)
		}
		require.NoError(t, err)
		r.fired = append(r.fired, name)
	}
}

// firing returns an error if the alert does not fire.
func (r *release) firing(ctx context.Context, name string) error {
	alerts, err := r.alerts(ctx, r.namespace)
	if err == nil && alerts[name].State != "firing" {
		err = fmt.Errorf("it is %s", alerts[name].State)
	}
	return err
}

// quiet waits until the alerts have been evaluated twice without a result.
func (r *release) quiet(t *testing.T, names []string) {
	t.Helper()
	var since time.Time
	eventually(t, "no alert "+strings.Join(names, ", ")+" before the fault", func(ctx context.Context) error {
		alerts, err := r.alerts(ctx, r.namespace)
		if err != nil {
			return err
		}
		oldest := time.Now()
		for _, name := range names {
			if alerts[name].State != "inactive" {
				since = time.Time{}
				return fmt.Errorf("%s is %s", name, alerts[name].State)
			}
			if at := alerts[name].LastEvaluation; at.Before(oldest) {
				oldest = at
			}
		}
		if since.IsZero() {
			since = time.Now()
		}
		if oldest.Sub(since) < interval {
			return fmt.Errorf("they have been evaluated once")
		}
		return nil
	})
}
