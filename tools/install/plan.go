package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/helmvalues"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/preflight"
)

// valuesFiles returns the files to read. TLS cannot be added later, so a new release gets it unless VALUES says otherwise.
func valuesFiles(given []string, existing *release) []string {
	if len(given) == 0 && existing == nil {
		return []string{"values/values-recommended.yaml"}
	}
	return given
}

// valuesToInstall puts those of the files over those of the release. The published chart names shepherd's image, and an
// image in the values would outlast every upgrade of the chart, so it is removed.
func valuesToInstall(existing *release, ofFiles preflight.Values) preflight.Values {
	values := preflight.Values{}
	if existing != nil {
		values = existing.values
	}
	values = helmvalues.Merge(values, ofFiles)
	shepherd, _ := values["shepherd"].(map[string]any)
	image, _ := shepherd["image"].(map[string]any)
	if image == nil {
		return values
	}
	image = maps.Clone(image)
	maps.DeleteFunc(image, func(key string, value any) bool {
		namesImage := slices.Contains([]string{"registry", "repository", "tag", "digest"}, key)
		return namesImage || value == "Never"
	})
	shepherd = maps.Clone(shepherd)
	shepherd["image"], values["shepherd"] = image, shepherd
	return values
}

// checkRegistry refuses a global.imageRegistry that would have the nodes pull shepherd's image from where it was not pushed.
func checkRegistry(registry string, values preflight.Values) error {
	global, _ := values["global"].(map[string]any)
	override, _ := global["imageRegistry"].(string)
	host, _, _ := strings.Cut(registry, "/")
	if override == "" || strings.TrimSuffix(override, "/") == host {
		return nil
	}
	return fmt.Errorf("global.imageRegistry has the nodes pull shepherd's image from %s, but it would be published to %s; "+
		"make it the host of OCI_REGISTRY, or set it to null and set the registry of each other image", override, registry)
}

// changes lists the values that differ. It does not print lists, which are long and can have secrets.
func changes(before, after preflight.Values) []string {
	old, next := before.Leaves(), after.Leaves()
	paths := slices.Concat(slices.Collect(maps.Keys(old)), slices.Collect(maps.Keys(next)))
	slices.Sort(paths)
	var lines []string
	for _, path := range slices.Compact(paths) {
		switch {
		case old[path] == next[path]:
		case strings.HasPrefix(old[path], "[") || strings.HasPrefix(next[path], "["):
			lines = append(lines, path+": another list")
		default:
			lines = append(lines, fmt.Sprintf("%s: %s -> %s", path, cmp.Or(old[path], "not set"), cmp.Or(next[path], "not set")))
		}
	}
	return lines
}

// platformsOf returns those of the nodes, or both that Qdrant has if the nodes do not show which it will run on.
func platformsOf(cluster preflight.Cluster) []string {
	both := []string{"linux/amd64", "linux/arm64"}
	var platforms []string
	for _, node := range cluster.Nodes.Items {
		platform := node.Status.NodeInfo.OperatingSystem + "/" + node.Status.NodeInfo.Architecture
		if slices.Contains(both, platform) {
			platforms = append(platforms, platform)
		}
	}
	// Karpenter chooses the architecture of each new node.
	if len(platforms) == 0 || slices.Contains(cluster.Groups, "karpenter.sh") {
		return both
	}
	slices.Sort(platforms)
	return slices.Compact(platforms)
}

// fullname is qdrant.fullname of the chart.
func fullname(release string, s preflight.Settings) string {
	if strings.Contains(release, s.Name()) {
		return cmp.Or(s.FullnameOverride, release)
	}
	return cmp.Or(s.FullnameOverride, release+"-"+s.Name())
}

// keysSecret returns the name of the Secret with the API keys, or "" if the release has none.
func keysSecret(release string, s preflight.Settings) string {
	if s.Auth.ExistingSecret == "" && s.Auth.Generate {
		return fullname(release, s) + "-keys"
	}
	return s.Auth.ExistingSecret
}

// keysPlan says what happens to the API keys.
type keysPlan struct {
	create bool
	text   string
}

// planKeys refuses new keys beside old data: its clients, tokens and standby have the old ones.
func planKeys(release string, values preflight.Values, secretExists bool, claims []string) (keysPlan, error) {
	s, err := values.Settings()
	if err != nil {
		return keysPlan{}, err
	}
	secret, generated := keysSecret(release, s), s.Auth.ExistingSecret == ""
	extraObjects, err := json.Marshal(values["extraObjects"])
	if err != nil {
		return keysPlan{}, fmt.Errorf("reading extraObjects: %w", err)
	}
	switch {
	case secret == "":
		return keysPlan{text: "none: the values name no Secret, so everyone who reaches the servers can write"}, nil
	case secretExists:
		return keysPlan{text: "keep the Secret " + secret}, nil
	case !generated && strings.Contains(string(extraObjects), secret):
		return keysPlan{text: "expect the Secret " + secret + " from extraObjects"}, nil
	}
	// Releases can share a Secret that the values name, so the claims of each count then.
	prefix := "qdrant-storage-"
	if generated {
		prefix += fullname(release, s) + "-"
	}
	for _, claim := range claims {
		if strings.HasPrefix(claim, prefix) {
			return keysPlan{}, fmt.Errorf("the claim %s is of an earlier release, and the Secret %s is missing; "+
				"create it with the keys of that release, because new keys would lock its clients out", claim, secret)
		}
	}
	return keysPlan{create: !generated, text: "create the Secret " + secret}, nil
}

// reusedClaims counts the data claims that an uninstalled release has left for the new one. It refuses the default
// profiles for them, which may have TLS where the data had none, and fewer pods than the data has peers.
func reusedClaims(o options, p plan, claims []string) (int, error) {
	if p.existing != nil {
		return 0, nil
	}
	own := regexp.MustCompile("^qdrant-storage-" + regexp.QuoteMeta(fullname(o.release, p.settings)) + `-\d+$`)
	count := 0
	for _, claim := range claims {
		if own.MatchString(claim) {
			count++
		}
	}
	if count > 0 && len(o.files) == 0 {
		return 0, fmt.Errorf("an earlier release %s has left %d claims, which the default profiles may not fit; "+
			"name its values in VALUES, or delete its data: see docs/operations/uninstall.md", o.release, count)
	}
	if count > p.settings.Peers() {
		return 0, fmt.Errorf("an earlier release %s has left %d claims, but the values start %d pods; "+
			"set replicas to the number that it had: see docs/operations/uninstall.md", o.release, count, p.settings.Peers())
	}
	return count, nil
}

// plan is what the user agrees to.
type plan struct {
	existing         *release
	files, platforms []string
	values           preflight.Values
	settings         preflight.Settings
	keys             keysPlan
	reusedClaims     int
	// steps has the values of each rollout. values are those of the last.
	steps []preflight.Values
	// warnings are about the upgrade of Qdrant.
	warnings []string
	// revoked are the tokens and rights of the release that the files lack.
	revoked []preflight.Removal
	// ignored are the parts of the files that have no effect.
	ignored []string
}

func (p plan) text(o options, cluster kubeContext) string {
	var text strings.Builder
	line := func(name, value string) { fmt.Fprintf(&text, "  %-10s %s\n", name, value) }
	text.WriteString("Plan\n")
	line("context", cluster.name+" at "+cluster.server)
	line("namespace", o.namespace)
	line("publish", fmt.Sprintf("the chart, and shepherd for %s, to %s", strings.Join(p.platforms, " and "), o.registry))
	var tags []string
	for _, step := range p.steps {
		tags = append(tags, serverTag(step))
	}
	line("Qdrant", strings.Join(tags, ", and then "))
	line("API keys", p.keys.text)
	for _, part := range slices.Concat(p.warnings, p.ignored) {
		line("WARNING", part)
	}
	if p.reusedClaims > 0 {
		line("data", fmt.Sprintf("reuses %d claims of an earlier release", p.reusedClaims))
	}
	if p.existing == nil {
		line("release", "install "+o.release)
		line("values", strings.Join(p.files, " "))
		line("storage", p.settings.Storage())
		if missing := p.missingProtections(); missing != "" {
			line("WARNING", "the release has no "+missing+". VALUES replaces "+strings.Join(valuesFiles(nil, nil), " ")+", so name them first to keep them")
		}
		return text.String()
	}
	line("release", fmt.Sprintf("upgrade %s; pods restart one at a time if the image or their settings change", o.release))
	line("values", strings.Join(append([]string{fmt.Sprintf("those of revision %d", p.existing.Revision)}, p.files...), ", then "))
	for _, change := range changes(p.existing.values, p.values) {
		line("changes", change)
	}
	for _, removal := range p.revoked {
		line("REVOKE", removal.String()+", which the files lack")
	}
	return text.String()
}

// missingProtections names what the default profiles would give a new release.
func (p plan) missingProtections() string {
	var missing []string
	if !p.settings.Shepherd.Enabled {
		missing = append(missing, "shepherd")
	}
	leaves := p.values.Leaves()
	if leaves["tls.mode"] != `"strict"` && leaves["tls.enabled"] != "true" {
		missing = append(missing, "TLS, which cannot be added later")
	}
	return strings.Join(missing, " and no ")
}
