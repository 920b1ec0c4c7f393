package promcheck

import (
	"context"
	"fmt"
	"time"

	prometheusv1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

type threshold struct {
	Value *float64 // nil in the first step
	Color string
}

// Reading is what a panel shows for its first series.
type Reading struct {
	HasData bool
	Value   float64
	// Colour follows from the thresholds; a graph has none.
	Colour string
}

// FirstScreen evaluates the panels outside collapsed rows of the dashboard at path, and returns them by their titles.
func FirstScreen(ctx context.Context, api prometheusv1.API, path string) (map[string]Reading, error) {
	board, err := readDashboard(path)
	if err != nil {
		return nil, err
	}
	screen := map[string]Reading{}
	for _, panel := range board.Panels {
		if panel.Type == "row" {
			continue
		}
		expr, err := fillIn(panel.Targets[0].Expr, board.values())
		if err != nil {
			return nil, err
		}
		result, _, _, err := api.Query(ctx, expr, time.Time{})
		if err != nil {
			return nil, fmt.Errorf("evaluating %s: %w", panel.Title, err)
		}
		series, _ := result.(model.Vector)
		screen[panel.Title] = panel.read(series)
	}
	return screen, nil
}

func (p panel) read(series model.Vector) (r Reading) {
	if len(series) > 0 {
		r = Reading{HasData: true, Value: float64(series[0].Value)}
	}
	for _, step := range p.FieldConfig.Defaults.Thresholds.Steps {
		if step.Value == nil || r.HasData && r.Value >= *step.Value {
			r.Colour = step.Color
		}
	}
	return r
}
