{{/*
Which versions of Qdrant the chart installs, and which may follow those that run. Peers that are more than one minor
version apart must not run together. Stored data can skip a version.
*/}}

{{/* The oldest version that the chart installs. An upgrade from the minor version before it goes over it. */}}
{{- define "qdrant.previousVersion" -}}
{{ index .Chart.Annotations "qdrant-shepherd.io/previous-server" }}
{{- end }}

{{/*
What runs now, as JSON. `template` is the version in the StatefulSet. `oldest` is the oldest one of its pods, and of the
template while that can create pods. `pods` is their number, or the wanted one if that is higher. A version is empty for a
new release, without a cluster to ask, or if no image says it.
*/}}
{{- define "qdrant.runningServers" -}}
{{- $running := dict "template" "" "oldest" "" "pods" 0 -}}
{{- $name := include "qdrant.fullname" . -}}
{{- range $set := (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
{{- if eq $set.metadata.name $name -}}
{{- $_ := include "qdrant.podVersion" $set.spec.template | set $running "template" -}}
{{- $pods := include "qdrant.livePods" $ | fromJsonArray -}}
{{- $_ := max (len $pods) (int $set.spec.replicas) | set $running "pods" -}}
{{- range gt (int $set.spec.replicas) 0 | ternary (append $pods $set.spec.template) $pods -}}
{{- with include "qdrant.podVersion" . -}}
{{- if or (not $running.oldest) (semverCompare (print "<" $running.oldest) .) }}{{ $_ := set $running "oldest" . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $running -}}
{{- end }}

{{/* The version of the server in a pod, or in a template of pods. Empty if its image does not say it. */}}
{{- define "qdrant.podVersion" -}}
{{- range .spec.containers }}
{{- if eq .name "qdrant" }}{{ include "qdrant.imageVersion" .image }}{{ end }}
{{- end }}
{{- end }}

{{/*
Not empty if the new servers would run beside ones that are more than one minor version older. A lone server that stays
alone has no such peer. Usage: {{ include "qdrant.skipsVersion" (dict "root" . "from" "1.19.2" "pods" 3) }}
*/}}
{{- define "qdrant.skipsVersion" -}}
{{- $new := include "qdrant.serverVersion" .root -}}
{{- $peers := include "qdrant.replicas" .root | default (include "qdrant.peers" .root) | int -}}
{{- $alone := and (le (int .pods) 1) (le $peers 1) -}}
{{- if and $new .from (not $alone) (gt (sub (semver $new).Minor (semver .from).Minor) 1) }}true{{ end -}}
{{- end }}

{{/* The commands of an upgrade to the default: both steps, or with `second` only the wait for the first, and the second. */}}
{{- define "qdrant.upgradeCommands" -}}
{{- $root := .root -}}
{{- $helm := printf "helm upgrade %s CHART --namespace %s --reset-then-reuse-values --set %simage.tag=" $root.Release.Name $root.Release.Namespace (empty $root.Values.image.digest | ternary "" "image.digest=null,") -}}
{{- if not .second }}{{ $helm }}v{{ include "qdrant.previousVersion" $root }}-unprivileged && {{ end -}}
kubectl rollout status statefulset/{{ include "qdrant.fullname" $root }} --namespace {{ $root.Release.Namespace }} && {{ $helm }}null
{{- end }}

{{- define "qdrant.validate.version" -}}
{{- $wrong := list -}}
{{- with $new := include "qdrant.serverVersion" . -}}
{{- $previous := include "qdrant.previousVersion" $ -}}
{{- $newest := semver $.Chart.AppVersion -}}
{{- $installs := printf "this version of the chart installs Qdrant %s to %d.%d, not %s" $previous $newest.Major $newest.Minor $new -}}
{{- $untested := include "qdrant.untestedMinor" $ -}}
{{- $running := include "qdrant.runningServers" $ | fromJson -}}
{{- $oldest := index $.Chart.Annotations "qdrant-shepherd.io/oldest-server" -}}
{{- $beforeStep := and $running.oldest (lt (semver ($running.oldest | default "0.0.0")).Minor (semver $previous).Minor) -}}
{{- $steps := printf "take a backup, and upgrade in two steps%s, with this chart as CHART: %s" (empty $.Values.standby.role | ternary "" ", the standby first in each") (include "qdrant.upgradeCommands" (dict "root" $)) -}}
{{- if and $running.oldest (semverCompare (print "<" $oldest) ($running.oldest | default "0.0.0")) -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, which this chart cannot upgrade; use the chart of the commit 5671de2 to reach 1.19.2 first, one minor version at a time" $running.oldest) -}}
{{- else if and $beforeStep (semverCompare (print "<" $previous) $new) -}}
{{- $wrong = append $wrong (printf "image.tag: %s; %s" $installs $steps) -}}
{{- else if or (semverCompare (print "<" $previous) $new) (ne (semver $new).Major $newest.Major) -}}
{{- $wrong = append $wrong (printf "image.tag: %s; set image.tag=v%s-unprivileged after Qdrant %s, and otherwise image.tag=null" $installs $previous $oldest) -}}
{{- else if and $untested (ne $untested (toString $.Values.image.allowUntestedMinor)) -}}
{{- $wrong = append $wrong (printf "image.tag: %s; to run it untested, set image.allowUntestedMinor=%s" $installs $untested) -}}
{{- else if include "qdrant.skipsVersion" (dict "root" $ "from" $running.oldest "pods" $running.pods) -}}
{{- $skips := printf "a pod runs Qdrant %s, and an upgrade to %s would skip a minor version, which can lose data" $running.oldest $new -}}
{{- if not $beforeStep -}}
{{- $wrong = append $wrong (printf "image.tag: %s; set image.tag to the latest patch of %d.%d first" $skips $newest.Major (add1 (semver $running.oldest).Minor)) -}}
{{- else if semverCompare (print ">=" $previous) ($running.template | default "0.0.0") -}}
{{- $wait := print "wait for the end of the first step, with this chart as CHART: " (include "qdrant.upgradeCommands" (dict "root" $ "second" true)) -}}
{{- $wrong = append $wrong (printf "image.tag: %s; %s" $skips $wait) -}}
{{- else -}}
{{- $wrong = append $wrong (printf "image.tag: %s; %s" $skips $steps) -}}
{{- end -}}
{{- /* A step back by one may undo an upgrade that is under way, which shepherd decides. */ -}}
{{- else if gt (sub (semver ($running.template | default $new)).Minor (semver $new).Minor) 1 -}}
{{- $wrong = append $wrong (printf "image.tag: Qdrant %s runs now, and cannot go back to %s, which is more than one minor version older; set image.tag to the version that runs, or restore a backup into a new release" $running.template $new) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
