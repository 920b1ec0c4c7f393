package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/qdrant/go-client/qdrant"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// settingsOf returns each setting of a request by its path.
func settingsOf(request *qdrant.CreateCollection) map[string]string {
	found := map[string]string{}
	_ = protorange.Range(request.ProtoReflect(), func(at protopath.Values) error { // the function never fails
		last, path := at.Index(-1), strings.TrimPrefix(at.Path[1:].String(), ".")
		field := last.Step.FieldDescriptor()
		if field == nil || field.Message() != nil {
			return nil
		}
		if !strings.HasPrefix(path, "metadata") && !strings.Contains(path, "deprecated") {
			found[path] = settingText(field, last.Value)
		}
		return nil
	})
	return found
}

func settingText(field protoreflect.FieldDescriptor, value protoreflect.Value) string {
	if number, is := value.Interface().(protoreflect.EnumNumber); is {
		if known := field.Enum().Values().ByNumber(number); known != nil {
			return string(known.Name())
		}
	}
	return value.String()
}

// changedSettings has a line for each setting in which a copy differs, and then for what an application notices of that.
func changedSettings(source, copied *qdrant.CreateCollection) (lines []string) {
	before, after := settingsOf(source), settingsOf(copied)
	all := maps.Clone(before)
	maps.Copy(all, after)
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if before[path] != after[path] {
			lines = append(lines, fmt.Sprintf("%s: %s -> %s", path, cmp.Or(before[path], "not set"), cmp.Or(after[path], "not set")))
		}
	}
	otherLimits := slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "strict_mode_config") })
	if otherLimits && copied.GetStrictModeConfig().GetEnabled() {
		lines = append(lines, "WARNING: strict mode refuses requests beyond these limits, such as a scroll above max_query_limit; try your applications")
	}
	if source.GetQuantizationConfig() == nil && copied.GetQuantizationConfig() != nil {
		lines = append(lines, "WARNING: with quantization, hits and scores can differ; check the recall with vector verify")
	}
	if usesIDF(copied) && source.GetShardNumber() != copied.GetShardNumber() {
		lines = append(lines, fmt.Sprintf("WARNING: IDF is computed in each shard, so sparse searches rank differently; a new copy with --shards %d does not",
			source.GetShardNumber()))
	}
	return lines
}

func usesIDF(request *qdrant.CreateCollection) bool {
	for _, params := range request.GetSparseVectorsConfig().GetMap() {
		if params.GetModifier() == qdrant.Modifier_Idf {
			return true
		}
	}
	return false
}

// noteChangedSettings gives collections with the same changes one entry.
func noteChangedSettings(s *settings, changes map[string][]string) {
	groups := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		text := strings.Join(changes[name], "\n  ")
		groups[text] = append(groups[text], name)
	}
	delete(groups, "")
	for _, text := range slices.Sorted(maps.Keys(groups)) {
		const mostNames = 5
		names := groups[text]
		if len(names) > mostNames {
			names = append(names[:mostNames], fmt.Sprintf("and %d more", len(names)-mostNames))
		}
		s.note("these settings differ from the source in %s:\n  %s", strings.Join(names, ", "), text)
	}
}
