package command

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/qdrant-shepherd/shepherd/client/commandline"
	"github.com/qdrant-shepherd/shepherd/client/internal/newapi"
	"github.com/qdrant-shepherd/shepherd/client/internal/sizing"
	"github.com/qdrant-shepherd/shepherd/client/internal/vectorfile"
)

// sizeOptions holds the flags of the subcommand.
type sizeOptions struct {
	collection                               sizing.Collection
	points, peerMemory, quantization, output string
}

// sized is the cluster for one choice of quantization.
type sized struct {
	Quantization string `json:"quantization"`
	sizing.Plan
}

var quantizations = []commandline.Choice[sizing.Quantization]{
	{Word: "none"}, {Word: "int8", Value: sizing.Int8}, {Word: "turbo", Value: sizing.Turbo(4)}, {Word: "binary", Value: sizing.Binary(1)},
}

// chartPeers is the maximum of the chart's value replicas.
const chartPeers = 100

func sizeCommand(p Process) *cobra.Command {
	o := &sizeOptions{}
	cmd := &cobra.Command{
		Use: "size --points N --dimensions N", Short: "Calculate the peers, shards, memory and disk for a collection", Args: commandline.Arguments(0, 0),
		Long: "Calculate the peers, shards, memory and disk for a collection, for each choice of quantization. It needs no server.\n\n" +
			"The payload is on disk, and with quantization so are the original vectors. Each peer gets 1.5 times the memory and twice the disk\n" +
			"that its data takes, or more memory if the builds of its graphs need it. Where that would exceed --peer-memory, the segments\n" +
			"get smaller. The result does not account for the rate of searches.",
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(p.Out, cmd.Flags()) },
	}
	f := cmd.Flags()
	f.StringVar(&o.points, "points", "", "number of points, such as 250000, 500k, 100M or 1B (required)")
	f.Uint64Var(&o.collection.Dimensions, "dimensions", 0, "dimensions of a vector (required)")
	f.Uint64Var(&o.collection.Copies, "copies", 3, "replication factor")
	f.Uint64Var(&o.collection.M, "m", 16, "m of the HNSW index")
	f.StringVar(&o.collection.Effort, "effort", "medium", "effort of the builds of the index: low, medium, high or xhigh")
	f.Uint64Var(&o.collection.Builds, "builds", 1, "graphs that a peer builds at once: one for each 8 of its CPUs")
	f.Uint64Var(&o.collection.PayloadBytes, "payload-bytes", 400, "size of a point's payload as JSON")
	f.Uint64Var(&o.collection.PayloadIndexes, "payload-indexes", 0, "number of indexed payload fields")
	f.StringVar(&o.peerMemory, "peer-memory", "48Gi", "maximum memory of a peer")
	f.StringVar(&o.quantization, "quantization", "", "none, int8, turbo (4 bits) or binary; by default all, and int8 for values")
	f.StringVar(&o.output, "output", "text", "text, json, or values for the Helm chart")
	return cmd
}

func (o *sizeOptions) run(out io.Writer, flags *pflag.FlagSet) error {
	if err := checkOutput(o.output, "values"); err != nil {
		return err
	}
	if o.output == "values" {
		o.quantization = cmp.Or(o.quantization, "int8")
	}
	plans, err := o.plans()
	switch {
	case err != nil:
		return err
	case o.output == "json":
		return writeJSON(out, plans)
	case o.output == "text":
		return o.table(out, plans)
	case plans[0].Peers > chartPeers:
		return fmt.Errorf("the collection needs %d peers, and the chart runs at most %d: raise --peer-memory, or choose another --quantization", plans[0].Peers, chartPeers)
	}
	var given []string
	flags.Visit(func(f *pflag.Flag) { given = append(given, "--"+f.Name, f.Value.String()) })
	return writeValues(out, o.collection, plans[0], strings.Join(given, " "))
}

func (o *sizeOptions) plans() (plans []sized, err error) {
	c := &o.collection
	if c.Points, err = parseCount(o.points); err != nil {
		return nil, commandline.Usage("--points: %w", err)
	}
	peerMemory, err := strconv.Atoi(strings.TrimSuffix(strings.TrimSuffix(o.peerMemory, "B"), "Gi"))
	switch {
	case err != nil || peerMemory < 1:
		return nil, commandline.Usage("--peer-memory: %q is not a size such as 48Gi", o.peerMemory)
	case c.Dimensions < 1 || c.Dimensions > vectorfile.MaxDimension:
		return nil, commandline.Usage("--dimensions must be between 1 and %d", vectorfile.MaxDimension)
	case c.Copies < 1 || c.Copies > chartPeers:
		return nil, commandline.Usage("--copies must be between 1 and %d", chartPeers)
	}
	if err := checkBuilds(*c); err != nil {
		return nil, err
	}
	if _, err := commandline.OneOf("quantization", cmp.Or(o.quantization, "none"), quantizations...); err != nil {
		return nil, err
	}
	for _, choice := range quantizations {
		c.Quantization = choice.Value
		if o.quantization == "" || o.quantization == choice.Word {
			plans = append(plans, sized{choice.Word, c.Plan(peerMemory)})
		}
	}
	return plans, nil
}

func checkBuilds(c sizing.Collection) error {
	if err := newapi.Effort.Check(c.Effort); err != nil {
		return commandline.Usage("--effort: %w", err)
	}
	if c.Builds < 1 {
		return commandline.Usage("--builds must be positive")
	}
	return nil
}

// parseCount reads a positive number such as 1.5M or 100_000.
func parseCount(text string) (uint64, error) {
	n, err := strconv.ParseFloat(strings.NewReplacer("_", "", "k", "e3", "m", "e6", "b", "e9", "g", "e9").Replace(strings.ToLower(text)), 64)
	inRange := n >= 1 && n <= 1e12
	if err != nil || !inRange || n != math.Trunc(n) {
		return 0, fmt.Errorf("%q is not a number such as 250000, 500k, 100M or 1B", text)
	}
	return uint64(n), nil
}

func (o *sizeOptions) table(out io.Writer, plans []sized) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	c := o.collection
	_, _ = fmt.Fprintf(w, "%s points of %d dimensions, replication factor %d, m %d, effort %s, %d bytes of payload\n\n",
		count(int64(c.Points)), c.Dimensions, c.Copies, c.M, c.Effort, c.PayloadBytes)
	_, _ = fmt.Fprintln(w, "QUANTIZATION\tMEMORY\tDISK\tPEERS\tSHARDS\tPEER MEMORY\tPEER DISK\tPEER BUILDS")
	for _, p := range plans {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%dGi\t%dGi\t%s\n",
			p.Quantization, size(p.Memory), size(p.Disk), p.Peers, p.Shards, p.PeerMemory, p.PeerDisk, size(p.PeerBuilds))
	}
	_, _ = fmt.Fprintln(w, "\nQuantization costs recall: load a sample and run vector tune. --output values writes values for the chart.")
	return w.Flush()
}
