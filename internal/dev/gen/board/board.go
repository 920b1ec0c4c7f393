// Package board is the source of the chart's Grafana dashboard. `make generate` writes it as JSON.
package board

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

var datasource = common.DataSourceRef{Type: new("prometheus"), Uid: new("${datasource}")}

// row is collapsed until somebody opens it. Ids never change, because links name them.
type row struct {
	id     uint32
	title  string
	tiles  []tile
	graphs []graph
}

// JSON returns the dashboard in the classic schema, which Grafana's sidecar and its file provider read.
func JSON() ([]byte, error) {
	board := dashboard.NewDashboardBuilder("Qdrant / Overview") //nolint:staticcheck // the classic schema is deprecated
	board.Uid("qdrant-overview").Tags([]string{"qdrant"}).
		Description("Health, traffic, latency, collections and resources of Qdrant, and the work of shepherd.").
		Tooltip(dashboard.DashboardCursorSyncCrosshair).Refresh("30s").Time("now-1h", "now")

	// The chart turns namespace and job into constants too, and gives all four the values of its release.
	board.WithVariable(datasourceVariable()).
		WithVariable(labelVariable("namespace", "Namespace", `name="qdrant"`).AllValue(".*")).
		WithVariable(labelVariable("job", "Job", `name="qdrant", namespace=~"$namespace"`)).
		WithVariable(labelVariable("instance", "Instance", `name="qdrant", RELEASE`).AllValue(".*")).
		WithVariable(constant("shepherd")).
		WithVariable(constant("statefulset"))

	board.WithRow(dashboard.NewRowBuilder("Health").Id(1))
	for _, t := range firstTiles {
		board.WithPanel(t.panel())
	}
	for _, g := range firstGraphs {
		board.WithPanel(g.panel())
	}
	for _, r := range slices.Concat(serverRows, releaseRows) {
		board.WithRow(r.panel())
	}
	built, err := board.Build()
	if err != nil {
		return nil, fmt.Errorf("building the dashboard: %w", err)
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetIndent("", "  ")
	err = encoder.Encode(built)
	return text.Bytes(), err
}

func (r row) panel() *dashboard.RowBuilder {
	panel := dashboard.NewRowBuilder(r.title).Id(r.id).Collapsed(true)
	for _, t := range r.tiles {
		panel.WithPanel(t.panel())
	}
	for _, g := range r.graphs {
		panel.WithPanel(g.panel())
	}
	return panel
}

// datasourceVariable begins with Grafana's default. Without a choice, Grafana takes the first, which may lack the metrics.
func datasourceVariable() *dashboard.DatasourceVariableBuilder {
	name := dashboard.StringOrArrayOfString{String: new("default")}
	return dashboard.NewDatasourceVariableBuilder("datasource").Label("Data source").Type("prometheus").
		Current(dashboard.VariableOption{Text: name, Value: name})
}

func labelVariable(name, title, matchers string) *dashboard.QueryVariableBuilder {
	definition := scopes.Replace(fmt.Sprintf("label_values(app_info{%s}, %s)", matchers, name))
	all := dashboard.VariableOption{
		Text:  dashboard.StringOrArrayOfString{ArrayOfString: []string{"All"}},
		Value: dashboard.StringOrArrayOfString{ArrayOfString: []string{"$__all"}},
	}
	return dashboard.NewQueryVariableBuilder(name).Label(title).Datasource(datasource).
		Definition(definition).Query(dashboard.StringOrMap{String: &definition}).
		Refresh(dashboard.VariableRefreshOnTimeRangeChanged).Sort(dashboard.VariableSortAlphabeticalAsc).
		Multi(true).IncludeAll(true).Current(all)
}

func constant(name string) *dashboard.ConstantVariableBuilder {
	return dashboard.NewConstantVariableBuilder(name).Value(dashboard.StringOrMap{String: new(".*")})
}
