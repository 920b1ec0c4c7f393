package commandline

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// referenceCommand prints the reference of all commands as Markdown. It is for the project's documentation, so help
// does not list it.
func referenceCommand() *cobra.Command {
	return &cobra.Command{
		Use: "reference", Short: "Print the reference of all commands as Markdown", Hidden: true, Args: Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error { return reference(cmd.OutOrStdout(), cmd.Root()) },
	}
}

func reference(to io.Writer, root *cobra.Command) error {
	var text strings.Builder
	fmt.Fprintf(&text, "# `%s`\n\n%s.\n", root.Name(), root.Short)
	writeCommands(&text, root)
	_, err := io.WriteString(to, text.String())
	return err
}

func writeCommands(text *strings.Builder, parent *cobra.Command) {
	for _, command := range parent.Commands() {
		if command.Hidden || command.Name() == "help" || command.Name() == "completion" {
			continue
		}
		fmt.Fprintf(text, "\n## `%s`\n\n%s\n\n", command.CommandPath(), fenced(cmp.Or(command.Long, command.Short+".")))
		fmt.Fprintf(text, "```text\n%s\n```\n", command.UseLine())
		if command.Example != "" {
			fmt.Fprintf(text, "\n```bash\n%s\n```\n", unindented(command.Example))
		}
		writeFlags(text, command.Flags())
		writeCommands(text, command)
	}
}

// fenced returns the text with its indented paragraphs, which are examples, as code blocks.
func fenced(text string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, paragraph := range paragraphs {
		if strings.HasPrefix(paragraph, "  ") {
			paragraphs[i] = "```text\n" + unindented(paragraph) + "\n```"
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

func unindented(text string) string {
	return strings.ReplaceAll(strings.TrimPrefix(text, "  "), "\n  ", "\n")
}

func writeFlags(text *strings.Builder, set *pflag.FlagSet) {
	if !set.HasAvailableFlags() {
		return
	}
	text.WriteString("\n| flag | default | meaning |\n| --- | --- | --- |\n")
	set.VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden && flag.Annotations[groupAnnotation] == nil {
			return
		}
		kind, usage := pflag.UnquoteUsage(flag)
		name := strings.TrimSpace("--" + flag.Name + " " + kind)
		if flag.Shorthand != "" {
			name = "-" + flag.Shorthand + ", " + name
		}
		value := ""
		if flag.DefValue != "" && flag.DefValue != "[]" {
			value = "`" + flag.DefValue + "`"
		}
		fmt.Fprintf(text, "| `%s` | %s | %s |\n", name, value, strings.ReplaceAll(usage, "|", `\|`))
	})
}
