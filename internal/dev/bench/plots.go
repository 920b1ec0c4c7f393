package bench

import (
	"bytes"
	"fmt"
	"image/color"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// plotted is a picture before it is drawn.
type plotted struct {
	file, title, x, y string
	logarithmic       bool // in y
	curves            []curve
}

type curve struct {
	name   string
	points plotter.XYs
}

// latencyPlots has the picture of the searches without parameters, if they were measured.
func (r *Report) latencyPlots() []plotted {
	picture := plotted{file: "search-latency.svg", title: "Searches without parameters", x: "searches a second", y: "p95, ms", logarithmic: true}
	for _, installation := range []string{baseline, production, standard, oneShard} {
		search, measured := withoutParameters(r.Installed, installation, 1)
		line := curve{name: installation}
		for _, s := range search.Steps {
			line.points = append(line.points, plotter.XY{X: s.Rate, Y: max(s.Latency.P95, 1)})
		}
		if measured {
			picture.curves = append(picture.curves, line)
		}
	}
	if len(picture.curves) == 0 {
		return nil
	}
	return []plotted{picture}
}

// plots are the pictures of what was measured.
func (r *Report) plots() []plotted {
	var all []plotted
	for _, p := range r.Profiles {
		if p.Ingest == nil || len(p.Ingest.Progress) < 2 {
			continue
		}
		acknowledged, indexed := plotter.XYs{{}}, plotter.XYs{{}} // nothing at the start
		for _, l := range p.Ingest.Progress {
			acknowledged = append(acknowledged, plotter.XY{X: l.Seconds, Y: float64(l.Points)})
			indexed = append(indexed, plotter.XY{X: l.Seconds, Y: float64(l.Indexed)})
		}
		all = append(all, plotted{
			file: "ingest-" + p.Profile.Name + ".svg", title: "Ingest over time, profile " + p.Profile.Name, x: "seconds", y: "points",
			curves: []curve{{"acknowledged", acknowledged}, {"in the graph", indexed}},
		})
	}
	return all
}

// The colours of the lines: distinct for people who see fewer of them, too (Okabe and Ito, 2008).
var colours = []color.RGBA{{G: 114, B: 178, A: 255}, {R: 213, G: 94, A: 255}, {G: 158, B: 115, A: 255}, {R: 204, G: 121, B: 167, A: 255}}

const (
	plotWidth  = 18 * vg.Centimeter
	plotHeight = 11 * vg.Centimeter
)

// svg draws the picture.
func (p plotted) svg() ([]byte, error) {
	picture, err := p.draw()
	if err != nil {
		return nil, err
	}
	canvas := vgsvg.New(plotWidth, plotHeight)
	picture.Draw(draw.New(canvas))
	var out bytes.Buffer
	if _, err := canvas.WriteTo(&out); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

func (p plotted) draw() (*plot.Plot, error) {
	picture := plot.New()
	picture.Title.Text, picture.X.Label.Text, picture.Y.Label.Text = p.title, p.x, p.y
	picture.Title.Padding, picture.X.Label.Padding, picture.Y.Label.Padding = vg.Points(8), vg.Points(4), vg.Points(4)
	picture.Legend.Padding = vg.Points(3)
	picture.Legend.XOffs, picture.Legend.YOffs = vg.Points(-8), vg.Points(8)
	grid := plotter.NewGrid()
	grid.Vertical.Color, grid.Horizontal.Color = color.Gray{Y: 225}, color.Gray{Y: 225}
	picture.Add(grid)
	for i, c := range p.curves {
		if err := addLine(picture, c.name, c.points, colours[i]); err != nil {
			return nil, err
		}
	}
	if p.logarithmic {
		picture.Y.Min, picture.Y.Scale, picture.Y.Tick.Marker = 1, plot.LogScale{}, plot.LogTicks{Prec: -1}
	}
	picture.Y.Max *= 1.1 // room above the last point
	for _, style := range []*draw.TextStyle{
		&picture.Title.TextStyle, &picture.X.Label.TextStyle, &picture.Y.Label.TextStyle, &picture.X.Tick.Label, &picture.Y.Tick.Label,
		&picture.Legend.TextStyle,
	} {
		style.Font.Variant = "Sans"
	}
	return picture, nil
}

func addLine(picture *plot.Plot, name string, points plotter.XYs, colour color.Color) error {
	curve, err := plotter.NewLine(points)
	if err != nil {
		return fmt.Errorf("plotting %s: %w", name, err)
	}
	curve.Color, curve.Width = colour, vg.Points(1.5)
	picture.Add(curve)
	picture.Legend.Add(name, curve)
	return nil
}
