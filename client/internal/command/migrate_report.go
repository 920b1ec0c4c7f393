package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
)

// migrationReport is the plan or the result of a migration in JSON.
type migrationReport struct {
	// Equal is true if all collections were compared, and nothing differs.
	Equal       bool             `json:"equal"`
	Collections []collectionPlan `json:"collections"`
	// Leftovers names the copies, and their aliases, that the source does not have.
	Leftovers []string `json:"leftovers,omitempty"`

	// accepted is true if both sides are equal, apart from rounded fields that the user has allowed.
	accepted bool
}

// collectionPlan says what separates a collection from its copy, and what this run has done about it.
type collectionPlan struct {
	Collection string    `json:"collection"`
	State      copyState `json:"state"`
	// Points are those of the source. They are an estimate unless Compared.
	Points   int64 `json:"points"`
	Compared bool  `json:"compared"`
	tally
	// Lacks names the payload indexes, shard keys and aliases that the copy does not have as the source does.
	Lacks []string `json:"lacks,omitempty"`
	// Doubt says why the source may not have been read whole, and Kept why surplus points stay.
	Doubt   string `json:"doubt,omitempty"`
	Kept    string `json:"kept,omitempty"`
	Written int64  `json:"written"`
	Deleted int64  `json:"deleted"`
	// RecordedAddress is the other --target from which a foreign collection was copied.
	RecordedAddress string `json:"recorded_address,omitempty"`
	// KnownByPeerID is set if the copy was made from another --target, and only a peer id says that this is the same source.
	KnownByPeerID bool `json:"known_by_peer_id,omitempty"`
	// Rounded names the fields whose large integers may differ without the comparison seeing it.
	Rounded []string `json:"rounded_fields,omitempty"`
	// Settings are the lines of changedSettings.
	Settings []string `json:"settings,omitempty"`

	movesAlias, named, mayRound bool
}

func (p collectionPlan) differs() bool { return p.total() > 0 || len(p.Lacks) > 0 }

func (p collectionPlan) unproven() bool {
	rounds := len(p.Rounded) > 0 && !p.mayRound
	return !p.Compared || p.Doubt != "" || p.differs() || rounds
}

func reportOf(plans []collectionPlan, leftovers ...string) migrationReport {
	accepted := len(leftovers) == 0 && !slices.ContainsFunc(plans, collectionPlan.unproven)
	rounded := slices.ContainsFunc(plans, func(p collectionPlan) bool { return len(p.Rounded) > 0 })
	return migrationReport{Equal: accepted && !rounded, Collections: plans, Leftovers: leftovers, accepted: accepted}
}

func (r migrationReport) isFirstPass() bool {
	return !slices.ContainsFunc(r.Collections, func(p collectionPlan) bool { return p.Compared })
}

func (r migrationReport) err() error {
	if r.accepted {
		return nil
	}
	return errors.New("both sides are not equal: mend what is named above, and run the command with --delete --yes while the writers pause")
}

func (r migrationReport) String() string {
	switch {
	case r.Equal:
		return r.table() + "both sides are equal\n"
	case r.accepted:
		return r.table() + "nothing differs, apart from what cannot be compared\n"
	}
	return r.table()
}

// warningOfMany returns "" for a plan with few new collections. Each shard takes dozens of memory maps on each of its peers.
func (r migrationReport) warningOfMany() string {
	created := 0
	for _, p := range r.Collections {
		if p.State == newCopy {
			created++
		}
	}
	if created <= 100 {
		return ""
	}
	return fmt.Sprintf("WARNING: %d new collections can crash a server by exhausting its memory maps; "+
		"give small collections --shards 1, and raise vm.max_map_count on the nodes", created)
}

func (r migrationReport) table() string {
	var b strings.Builder
	columns := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(columns, "COLLECTION\tCOPY\tPOINTS\tTO ADD\tTO OVERWRITE\tTO DELETE\tWRITTEN\tDELETED")
	for _, p := range r.Collections {
		differences := "-\t-\t-"
		if p.Compared {
			differences = count(p.Missing) + "\t" + count(p.Changed) + "\t" + count(p.Surplus)
		}
		_, _ = fmt.Fprintf(columns, "%s\t%s\t%s\t%s\t%s\t%s\n", p.Collection, p.State, count(p.Points), differences, count(p.Written), count(p.Deleted))
	}
	_ = columns.Flush() // a strings.Builder does not fail
	for _, p := range r.Collections {
		for _, remark := range p.remarks() {
			fmt.Fprintf(&b, "%s: %s\n", p.Collection, remark)
		}
	}
	for _, leftover := range r.Leftovers {
		fmt.Fprintf(&b, "only the destination has %s: delete it there, or leave it out by naming collections or with --no-aliases\n", leftover)
	}
	return b.String()
}

func (p collectionPlan) remarks() (remarks []string) {
	if len(p.Examples) > 0 {
		remarks = append(remarks, p.examples())
	}
	if len(p.Lacks) > 0 {
		remarks = append(remarks, "the destination lacks "+strings.Join(p.Lacks, ", "))
	}
	if p.RecordedAddress != "" {
		remarks = append(remarks, "it was copied from --target "+p.RecordedAddress+"; use that address, or --into-existing for another one of the same peers")
	}
	if p.KnownByPeerID {
		remarks = append(remarks, "WARNING: it was copied from another --target, and only a peer id says that this is the same source; "+
			"a copy of that source's volumes looks the same, and --delete would then remove the points that only the other one has")
	}
	for _, field := range p.Rounded {
		remark := "the field " + field + " cannot be compared, because the server rounds its numbers above 2^63-1 over gRPC"
		if !p.mayRound {
			remark += "; store them as text, or accept that with --allow-rounding"
		}
		remarks = append(remarks, remark)
	}
	if p.Doubt != "" {
		remarks = append(remarks, p.Doubt)
	}
	if p.Kept != "" {
		remarks = append(remarks, "nothing is deleted, because "+p.Kept)
	}
	return remarks
}
