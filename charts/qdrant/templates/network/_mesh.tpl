{{/*
What a service mesh needs. docs/operations/service-mesh.md has the reason for each excluded port.
*/}}

{{/* The labels of all pods: podLabels over those of the mesh. */}}
{{- define "qdrant.podLabels" -}}
{{- $labels := eq (toString .Values.mesh.provider) "istio" | ternary (dict "sidecar.istio.io/inject" "true") dict -}}
{{- mergeOverwrite $labels .Values.commonLabels .Values.podLabels | toJson -}}
{{- end }}

{{/*
The annotations of all pods: podAnnotations over those of the mesh. The proxy is a client like any other. With server, they
are those of the servers' pods. Kubernetes refuses a pod with the AppArmor profile of a container that it lacks.
Usage: {{ include "qdrant.podAnnotations" (dict "root" . "proxy" true) | fromJson }}
*/}}
{{- define "qdrant.podAnnotations" -}}
{{- $v := .root.Values -}}
{{- $wal := include "qdrant.backup.log" .root | empty | ternary list (list 6340) -}}
{{- $inbound := concat (list 6335 6336 6337 6338 6342) $wal | join "," -}}
{{- $outbound := concat (empty .proxy | ternary (list 6333) (list 6342)) (list 6335 6337 6338) $wal $v.networkPolicy.apiServerPorts | toStrings | uniq | join "," -}}
{{- $meshes := dict
  "istio" (dict
    "sidecar.istio.io/nativeSidecar" "true"
    "traffic.sidecar.istio.io/excludeInboundPorts" $inbound
    "traffic.sidecar.istio.io/excludeOutboundPorts" $outbound)
  "linkerd" (dict
    "linkerd.io/inject" "enabled"
    "config.alpha.linkerd.io/proxy-enable-native-sidecar" "true"
    "config.beta.linkerd.io/proxy-enable-native-sidecar" "true"
    "config.linkerd.io/skip-inbound-ports" $inbound
    "config.linkerd.io/skip-outbound-ports" $outbound) -}}
{{- $annotations := mergeOverwrite (get $meshes (toString $v.mesh.provider) | default dict) $v.podAnnotations -}}
{{- if .server -}}
{{- range $key, $value := $v.server.podAnnotations -}}{{- $_ := set $annotations $key $value -}}{{- end -}}
{{- else -}}
{{- range keys $annotations -}}
{{- if hasPrefix "container.apparmor.security.beta.kubernetes.io/" . -}}{{- $_ := unset $annotations . -}}{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $annotations -}}
{{- end }}

{{/*
The appProtocol of each port by its name. Linkerd detects TLS and other protocols by itself.
Usage: {{ include "qdrant.mesh.protocols" (dict "root" . "proxy" true) | fromJson }}
*/}}
{{- define "qdrant.mesh.protocols" -}}
{{- $v := .root.Values -}}
{{- $opaque := eq $v.tls.mode "strict" | ternary "tls" "" -}}
{{- if .proxy -}}
{{- $opaque = $v.proxy.proxyProtocol | ternary "tcp" (empty (include "qdrant.proxy.tls.secretName" .root) | ternary "" "tls") -}}
{{- end -}}
{{- $meshes := dict
  "istio" (dict "http" ($opaque | default "http") "grpc" ($opaque | default "grpc") "p2p" "tcp")
  "linkerd" (empty $opaque | ternary (dict "http" "http" "grpc" "kubernetes.io/h2c") dict) -}}
{{- get $meshes (toString $v.mesh.provider) | default dict | toJson -}}
{{- end }}

{{/* Egress to the control plane, without which no sidecar starts. */}}
{{- define "qdrant.mesh.egress" -}}
{{- if eq (toString .Values.mesh.provider) "istio" }}
- to: [{namespaceSelector: {}, podSelector: {matchLabels: {app: istiod}}}]
  ports: [{port: 15012, protocol: TCP}]
{{- else if .Values.mesh.provider }}
- to: [{namespaceSelector: {}, podSelector: {matchExpressions: [{key: linkerd.io/control-plane-component, operator: In, values: [destination, identity]}]}}]
  ports: [{port: 8080, protocol: TCP}, {port: 8086, protocol: TCP}, {port: 8090, protocol: TCP}]
{{- end }}
{{- end }}

{{/* The ports of a network policy's rule for clients. Since Linkerd 2.18, meshed pods connect to the sidecar's port instead. */}}
{{- define "qdrant.networkPolicy.clientPorts" -}}
- {port: 6333, protocol: TCP}
- {port: 6334, protocol: TCP}
{{- if eq (toString .Values.mesh.provider) "linkerd" }}
- {port: 4143, protocol: TCP}
{{- end }}
{{- end }}
