package up

import (
	_ "embed"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"text/template"
	"time"
)

// screen is the output of a run for a person.
type screen struct {
	out   io.Writer
	began time.Time
}

func (s *screen) print(text string) { _, _ = io.WriteString(s.out, text) }

func (s *screen) title(text string) { s.print("\n" + text + "\n") }

func (s *screen) line(format string, values ...any) {
	s.print("  " + fmt.Sprintf(format, values...) + "\n")
}

// timed prints a line with the seconds since the start.
func (s *screen) timed(format string, values ...any) {
	s.line("%4.0f s  %s", time.Since(s.began).Seconds(), fmt.Sprintf(format, values...))
}

// Pod is a line of the closing screen.
type Pod struct{ Name, Condition, Node, Zone string }

// closing is the content of the last screen, in either world.
type closing struct {
	Settings Settings
	Pods     []Pod
	// What runs where.
	Kubernetes, Qdrant, Shepherd, Logs string
	// How to reach it; Forward is a command that must run meanwhile, if any.
	Forward, REST, GRPC string
	// Commands to try: Status shows peers and shards, Prove tests the release, Real runs real servers. A command that
	// is not possible is empty.
	Status, Prove, Real string
	// Tended is true if shepherd moves shards, StandIn if there is no Qdrant.
	Tended, StandIn bool
	// Deletes is what make down deletes.
	Deletes string
}

//go:embed closing.txt
var closingText string

var closingTemplate = template.Must(template.New("closing").Parse(closingText))

// close prints the last screen.
func (s *screen) close(c closing) error {
	if err := closingTemplate.Execute(s.out, c); err != nil {
		return fmt.Errorf("writing the closing screen: %w", err)
	}
	return nil
}

// PodTable returns a table with a row for each pod.
func (c closing) PodTable() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	for _, pod := range c.Pods {
		_, _ = fmt.Fprintf(table, "    %s\t%s\t%s\t%s\n", pod.Name, pod.Condition, pod.Node, pod.Zone)
	}
	_ = table.Flush() // into memory
	return text.String()
}

// Tries returns commands to try, with what they show.
func (c closing) Tries() string {
	kubectl := "kubectl -n " + namespace
	var rows [][2]string
	try := func(command, shows string) {
		if command != "" {
			rows = append(rows, [2]string{command, shows})
		}
	}
	try(kubectl+" get pods -o wide", "the pods and their nodes")
	try(c.Status, "peers, shards and current changes")
	if c.Tended {
		try(kubectl+" scale statefulset/"+statefulSet+" --replicas=4", "add a fourth server, which gets its share of the shards")
		try(kubectl+" scale statefulset/"+statefulSet+" --replicas=3", "remove it again; its shards move to the others first")
		try(kubectl+" delete pod "+statefulSet+"-1", "restart a server; it stops when the others have all shards")
	}
	try(c.Prove, "test the cluster")
	try(c.Real, "use real servers, after make down")
	try(c.Settings.command("up"), "upgrade the release after you change the chart")
	try(c.Settings.command("down"), "delete "+c.Deletes)
	var text strings.Builder
	for _, row := range rows {
		fmt.Fprintf(&text, "    %-68s %s\n", row[0], row[1])
	}
	return text.String()
}

// Export returns the command that points kubectl at the cluster; make up has built kubectl in bin/.
func (c closing) Export() string {
	return fmt.Sprintf("export KUBECONFIG=%s PATH=%s/bin:$PATH", c.Settings.kubeconfig(), c.Settings.Root)
}

// Key returns the command that reads the API key into a shell variable.
func (c closing) Key() string {
	return fmt.Sprintf(`export QDRANT_API_KEY=$(kubectl -n %s get secret %s -o go-template='{{index .data "%s" | base64decode}}')`, namespace, secret, secretKey)
}
