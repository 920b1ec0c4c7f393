{{/*
What nodeFailure.enabled turns on.
*/}}

{{/*
Not empty if the sidecars look for lost peers and power losses. Without the fence, the other side of a partition would go on serving
while the majority writes without it. No test shows how a mesh treats the address.
*/}}
{{- define "qdrant.watchesNodes" -}}
{{- if and .Values.nodeFailure.enabled (include "qdrant.fences" .) (not .Values.mesh.provider) }}true{{ end }}
{{- end }}

{{/* Not empty if the server gets their hosts file. A sandbox such as gVisor or Kata may not mount one file of an emptyDir. */}}
{{- define "qdrant.divertsPeers" -}}
{{- if and (include "qdrant.watchesNodes" .) (not .Values.runtimeClassName) }}true{{ end }}
{{- end }}

{{/* Not empty if tend evicts a proxy on a dead node. Only an admission policy can confine that right. */}}
{{- define "qdrant.evictsProxies" -}}
{{- $v := .Values -}}
{{- if and $v.nodeFailure.enabled $v.shepherd.enabled $v.proxy.enabled $v.guard.enabled }}true{{ end }}
{{- end }}

{{/* qdrant.helper.podOptions for tend, which can evict a proxy only if it outlives that proxy's node. */}}
{{- define "qdrant.tend.podOptions" -}}
{{- if not .Values.nodeFailure.enabled }}
{{- include "qdrant.helper.podOptions" . }}
{{- else }}
{{- $options := include "qdrant.helper.podOptions" . | fromYaml }}
{{- if .Values.proxy.enabled }}
{{- $_ := set $options "affinity" (include "qdrant.proxy.affinity" . | fromYaml) }}
{{- end }}
{{- $taint := "node.kubernetes.io/unreachable" }}
{{- $chosen := false }}
{{- range .Values.tolerations }}
{{- $chosen = or $chosen (and (has (.key | default "") (list "" $taint)) (has (.effect | default "") (list "" "NoExecute"))) }}
{{- end }}
{{- if not $chosen }}
{{- $brief := dict "key" $taint "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 20 }}
{{- $_ := set $options "tolerations" (append .Values.tolerations $brief) }}
{{- end }}
{{- toYaml $options }}
{{- end }}
{{- end }}

{{/* Lines for the notes about the parts that do nothing. */}}
{{- define "qdrant.warnings.nodeFailure" -}}
{{- $v := .Values -}}
{{- $idle := "nodeFailure.enabled does nothing about a lost peer" }}
{{- if not $v.shepherd.enabled }}
nodeFailure.enabled does nothing without shepherd.
{{- else if $v.mesh.provider }}
{{ $idle }} in a mesh (mesh.provider).
{{- else if not $v.fence.enabled }}
{{ $idle }} without the fence (fence.enabled).
{{- else if lt (include "qdrant.peers" . | int) 3 }}
{{ $idle }} with fewer than three peers, because the others are no majority.
{{- else if $v.runtimeClassName }}
nodeFailure.enabled diverts no name in a sandbox (runtimeClassName), so the servers wait for their timeouts after a node has died.
{{- end }}
{{- if and $v.shepherd.enabled $v.proxy.enabled (not $v.guard.enabled) }}
nodeFailure.enabled evicts no proxy on a dead node without the admission policies (guard.enabled).
{{- end }}
{{- end }}
