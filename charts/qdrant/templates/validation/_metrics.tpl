{{- define "qdrant.validate.metrics" -}}
{{- $v := .Values -}}
{{- $wrong := list -}}
{{- range $name := list "serviceMonitor" "podMonitor" "prometheusRule" -}}
{{- if and (get $v.metrics $name).enabled (not $v.metrics.enabled) -}}
{{- $wrong = append $wrong (printf "metrics.%s.enabled: requires the metrics port; set metrics.enabled=true" $name) -}}
{{- end -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled $v.metrics.podMonitor.enabled -}}
{{- $wrong = append $wrong "metrics.podMonitor.enabled: with a ServiceMonitor too, Prometheus would count everything twice; set metrics.serviceMonitor.enabled=false" -}}
{{- end -}}
{{- with $v.metrics.serviceMonitor -}}
{{- if gt (include "qdrant.seconds" .scrapeTimeout | int64) (include "qdrant.seconds" .interval | int64 | default 86400) -}}
{{- $wrong = append $wrong (printf "metrics.serviceMonitor.scrapeTimeout: %s is longer than the interval, %s, and Prometheus would refuse the target; lower it" .scrapeTimeout .interval) -}}
{{- end -}}
{{- end -}}
{{- if and $v.metrics.prefix (or $v.metrics.prometheusRule.enabled $v.metrics.dashboard.enabled) -}}
{{- $wrong = append $wrong "metrics.prefix: the alerts and the dashboard use metric names without a prefix; set it to \"\", or disable metrics.prometheusRule and metrics.dashboard" -}}
{{- end -}}
{{- with $v.metrics.prometheusRule.alerts -}}
{{- $expressions := dict -}}
{{- range $path, $content := $.Files.Glob "alerts/*.yaml" -}}
{{- range get ($content | toString | fromYaml) "groups" -}}
{{- range .rules -}}{{- if .alert }}{{ $_ := set $expressions .alert .expr }}{{ end -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $change := . -}}
{{- if not (hasKey $expressions $name) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s: there is no alert of this name; set one of those in docs/alerts" $name) -}}
{{- else if or (omit $change "enabled" "threshold" "for" "severity") (and (hasKey $change "enabled") (not (kindIs "bool" $change.enabled))) (and (hasKey $change "severity") (not (kindIs "string" $change.severity))) (and (hasKey $change "for") (not (regexMatch "^[1-9][0-9]{0,4}[smhd]$" (toString $change.for)))) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s: is not a change of an alert; set only enabled (true or false), threshold (a number), for (a duration such as 10m) and severity (a word)" $name) -}}
{{- else if and (hasKey $change "threshold") (or (not (regexMatch "^[0-9.]+$" (toString $change.threshold))) (not (regexMatch "[<>]=? [0-9.]+$" (get $expressions $name)))) -}}
{{- $wrong = append $wrong (printf "metrics.prometheusRule.alerts.%s.threshold: is no number, or the alert compares with none; remove it" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $objectives := include "qdrant.slo.collections" . | fromJson -}}
{{- if and $objectives (not (and $v.shepherd.enabled $v.metrics.enabled)) -}}
{{- $wrong = append $wrong "slo.collections: shepherd's probe exports them as metrics; set shepherd.enabled=true and metrics.enabled=true" -}}
{{- end -}}
{{- if and $objectives (get $v.auth.tokens "slo-probe") -}}
{{- $wrong = append $wrong "auth.tokens.slo-probe: is the token of the probe; use another name" -}}
{{- end -}}
{{- range $name, $of := $objectives -}}
{{- if and (kindIs "map" $of.latency) (not (and $of.latency.under $of.latency.percent)) -}}
{{- $wrong = append $wrong (printf "slo.collections.%s.latency: is incomplete; set a time and a percentage, such as {under: 10ms, percent: 95}" $name) -}}
{{- else if not (or $of.availability $of.latency $of.recall) -}}
{{- $wrong = append $wrong (printf "slo.collections.%s: has no objective; set availability, latency or recall" $name) -}}
{{- end -}}
{{- end -}}
{{- toJson $wrong -}}
{{- end }}
