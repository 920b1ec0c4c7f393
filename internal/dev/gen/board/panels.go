package board

import (
	"cmp"
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
)

const (
	grey   = "gray"
	blue   = "blue"
	green  = "green"
	yellow = "yellow"
	red    = "red"
)

// colour applies from a value upward.
type colour struct {
	from float64
	name string
}

// tile shows the present value. Without colours it is blue, which judges nothing.
type tile struct {
	id, width          uint32 // a line is 24 wide
	title, about, unit string
	colours            []colour
	words              map[string]string // in place of values
	queries            []query
}

func (t tile) panel() *stat.PanelBuilder {
	panel := stat.NewPanelBuilder().Id(t.id).Title(t.title).Description(t.about).Datasource(datasource).
		Span(cmp.Or(t.width, 4)).Height(4).Unit(cmp.Or(t.unit, "none")).NoValue("not measured").
		ColorScheme(dashboard.NewFieldColorBuilder().Mode(dashboard.FieldColorModeIdThresholds)).
		Thresholds(t.thresholds()).Mappings(t.mappings()).
		GraphMode(common.BigValueGraphModeNone).Orientation(common.VizOrientationAuto).
		ReduceOptions(common.NewReduceDataOptionsBuilder().Calcs([]string{"last"}))
	for i, q := range t.queries {
		panel.WithTarget(q.target(i).Instant())
	}
	if t.queries[0].legend != "" {
		panel.TextMode(common.BigValueTextModeValueAndName)
	}
	return panel
}

func (t tile) thresholds() *dashboard.ThresholdsConfigBuilder {
	// Grafana gives a tile without data the colour of the first step.
	steps := []dashboard.Threshold{{Color: grey}}
	if t.colours == nil {
		t.colours = []colour{{0, blue}}
	}
	for _, c := range t.colours {
		steps = append(steps, dashboard.Threshold{Value: &c.from, Color: c.name})
	}
	return dashboard.NewThresholdsConfigBuilder().Mode(dashboard.ThresholdsModeAbsolute).Steps(steps)
}

func (t tile) mappings() []dashboard.ValueMapping {
	idle := dashboard.NewSpecialValueMap()
	idle.Options.Match = dashboard.SpecialValueMatchNaN
	idle.Options.Result = dashboard.ValueMappingResult{Text: new("no requests"), Color: new(grey)}
	mappings := []dashboard.ValueMapping{{SpecialValueMap: idle}}
	if t.words == nil {
		return mappings
	}
	words := dashboard.NewValueMap()
	for value, text := range t.words {
		words.Options[value] = dashboard.ValueMappingResult{Text: &text}
	}
	return slices.Insert(mappings, 0, dashboard.ValueMapping{ValueMap: words})
}

// graph shows values over time.
type graph struct {
	id                 uint32
	title, about, unit string
	// anyRange lets the axis begin elsewhere than at 0.
	anyRange, stacked bool
	queries           []query
}

func (g graph) panel() *timeseries.PanelBuilder {
	legend := common.NewVizLegendOptionsBuilder().ShowLegend(true).DisplayMode(common.LegendDisplayModeTable).
		Placement(common.LegendPlacementBottom).Calcs([]string{"lastNotNull", "max"})
	panel := timeseries.NewPanelBuilder().Id(g.id).Title(g.title).Description(g.about).Datasource(datasource).
		Span(12).Height(8).Unit(cmp.Or(g.unit, "short")).FillOpacity(5).Legend(legend).
		Tooltip(common.NewVizTooltipOptionsBuilder().Mode(common.TooltipDisplayModeMulti).Sort(common.SortOrderDescending))
	if !g.anyRange {
		panel.Min(0)
	}
	if g.stacked {
		panel.Stacking(common.NewStackingConfigBuilder().Mode(common.StackingModeNormal))
	}
	for i, q := range g.queries {
		panel.WithTarget(q.target(i).Range())
	}
	return panel
}

func (q query) target(position int) *prometheus.DataqueryBuilder {
	return prometheus.NewDataqueryBuilder().RefId(string(rune('A' + position))).Datasource(datasource).
		Expr(scopes.Replace(q.expr)).LegendFormat(q.legend)
}
