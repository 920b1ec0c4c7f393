{{/*
The pod template, in parts. Each list of containers and volumes is one helper, so that there is one place to extend it.
*/}}

{{- define "qdrant.pod" -}}
{{ include "qdrant.podOptions" . }}
serviceAccountName: {{ include "qdrant.serviceAccount.name" . | quote }}
securityContext:
  {{- include "qdrant.pod.securityContext" . | nindent 2 }}
terminationGracePeriodSeconds: {{ include "qdrant.gracePeriod" . }}
{{- with include "qdrant.pod.affinity" . | fromYaml }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "qdrant.pod.topologySpread" . | fromYamlArray }}
topologySpreadConstraints:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- if or .Values.extraInitContainers .Values.shepherd.enabled }}
initContainers:
  {{- with .Values.extraInitContainers }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- if .Values.shepherd.enabled }}
  {{- include "qdrant.shepherd.containers" . | nindent 2 }}
  {{- end }}
{{- end }}
containers:
  {{- include "qdrant.pod.server" . | nindent 2 }}
  {{- with .Values.extraContainers }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
volumes:
  {{- include "qdrant.pod.volumes" . | nindent 2 }}
{{- end }}

{{/*
Qdrant's TLS handshake with a peer has no timeout. If that peer hangs and its node then dies, only TCP's keepalive ends the
handshake, which takes twelve minutes with the kernel's defaults. A sandbox such as gVisor may refuse the sysctls.
*/}}
{{- define "qdrant.pod.securityContext" -}}
{{- include "qdrant.withKeepalive" (dict "root" . "context" .Values.podSecurityContext) -}}
{{- end }}

{{/*
A pod's security context with the sysctls of TCP's keepalive. `more` has further ones.
Usage: {{ include "qdrant.withKeepalive" (dict "root" . "context" .Values.podSecurityContext) }}
*/}}
{{- define "qdrant.withKeepalive" -}}
{{- if not .root }}{{ fail "qdrant.withKeepalive: needs root" }}{{ end -}}
{{- $context := deepCopy .context -}}
{{- if and .root.Values.cluster.keepaliveSysctls (include "qdrant.mayHavePeers" .root) (not .root.Values.runtimeClassName) -}}
{{- $sysctls := $context.sysctls | default list -}}
{{- $given := toJson $sysctls | replace "/" "." -}}
{{- range $name, $value := merge (dict "net.ipv4.tcp_keepalive_intvl" "2" "net.ipv4.tcp_keepalive_probes" "3") (.more | default dict) -}}
{{- if not (contains (quote $name) $given) }}{{ $sysctls = append $sysctls (dict "name" $name "value" $value) }}{{ end -}}
{{- end -}}
{{- $_ := set $context "sysctls" $sysctls -}}
{{- end -}}
{{- toYaml $context -}}
{{- end }}

{{/* Annotations of the servers' pods that podAnnotations can replace. */}}
{{- define "qdrant.pod.annotations" -}}
# The cluster autoscaler keeps a node with a pod that has local files, unless they are listed here as worth nothing.
cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: {{ .Values.shepherd.enabled | ternary "qdrant-init,shepherd" "qdrant-init" }}
{{- if and .Values.metrics.enabled .Values.metrics.scrapeAnnotations }}
{{ include "qdrant.scrapeAnnotations" (dict "port" 6336 "scheme" (include "qdrant.scheme" .)) }}
{{- end }}
{{- end }}

{{/* For a Prometheus that finds its targets by annotations. Usage: {{ include "qdrant.scrapeAnnotations" (dict "port" 6336 "scheme" "http") }} */}}
{{- define "qdrant.scrapeAnnotations" -}}
prometheus.io/scrape: "true"
prometheus.io/port: {{ .port | quote }}
prometheus.io/path: /metrics
prometheus.io/scheme: {{ .scheme }}
{{- end }}

{{/* What all pods of the chart have in common, with a server or without. */}}
{{- define "qdrant.podOptions" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- $secrets := list }}
{{- range concat .Values.imagePullSecrets (.Values.global.imagePullSecrets | default list) }}
{{- /* Parent charts also give the names alone. */}}
{{- $secrets = append $secrets (kindIs "map" . | ternary . (dict "name" .) | dig "name" "") }}
{{- end }}
{{- with uniq $secrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.runtimeClassName }}
runtimeClassName: {{ . | quote }}
{{- end }}
{{- with .Values.schedulerName }}
schedulerName: {{ . | quote }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.dnsConfig }}
dnsConfig:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/*
What the pods without a server have in common. They follow the servers to their nodes, but are not kept apart from them.
*/}}
{{- define "qdrant.helper.podOptions" -}}
{{ include "qdrant.podOptions" . }}
{{- with .Values.affinity.nodeAffinity }}
affinity:
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
{{- end }}
securityContext:
  {{- omit .Values.podSecurityContext "fsGroupChangePolicy" | toYaml | nindent 2 }}
{{- end }}

{{/* The server container. */}}
{{- define "qdrant.pod.server" -}}
- name: qdrant
  image: {{ include "qdrant.image" . }}
  imagePullPolicy: {{ .Values.image.pullPolicy }}
  command: [/bin/bash, /qdrant/config/start.sh]
  # The last line of the script says why the server does not start.
  terminationMessagePolicy: FallbackToLogsOnError
  {{- with .Values.extraArgs }}
  args:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  env:
    {{- include "qdrant.pod.env" . | nindent 4 }}
  {{- with .Values.extraEnvFrom }}
  envFrom:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
    - {name: http, containerPort: 6333, protocol: TCP}
    - {name: grpc, containerPort: 6334, protocol: TCP}
    {{- if .Values.cluster.enabled }}
    - {name: p2p, containerPort: 6335, protocol: TCP}
    {{- end }}
    {{- if .Values.metrics.enabled }}
    - {name: metrics, containerPort: 6336, protocol: TCP}
    {{- end }}
  # REST responds only after all collections are loaded, which can take any amount of time. The other probes wait for
  # this one.
  startupProbe:
    {{- include "qdrant.pod.probe" (dict "root" . "path" "/healthz" "probe" .Values.probes.startup) | nindent 4 }}
  readinessProbe:
    {{- if .Values.shepherd.enabled }}
    # Once true, the server's own /readyz never becomes false again. Shepherd also checks the shards and the consensus.
    {{- include "qdrant.pod.probe" (dict "root" . "path" "/ready" "port" 6337 "probe" .Values.probes.readiness) | nindent 4 }}
    {{- else }}
    {{- include "qdrant.pod.probe" (dict "root" . "path" "/readyz" "probe" .Values.probes.readiness) | nindent 4 }}
    {{- end }}
  {{- if .Values.probes.liveness.enabled }}
  livenessProbe:
    {{- $probe := include "qdrant.pod.probe" (dict "root" . "path" "/livez" "probe" .Values.probes.liveness) }}
    {{- if include "qdrant.fences" . }}
    # It passes while the server is fenced, or loads its collections after that. Otherwise the server must react: with
    # TLS, by closing the connection.
    exec:
      command:
        - /bin/bash
        - -c
        - |
          [ -e "$QDRANT_INIT_FILE_PATH" ] || exit 0
          exec 3<>/dev/tcp/localhost/6333 || exit 1
          trap '' PIPE
          printf 'GET /livez HTTP/1.0\r\n\r\n' >&3
          read -r _ <&3 || true
    {{- $probe = omit (fromYaml $probe) "httpGet" | toYaml }}
    {{- end }}
    {{- $probe | nindent 4 }}
  {{- end }}
  {{- if .Values.shepherd.enabled }}
  lifecycle:
    preStop:
      # Shepherd responds when the pod can stop. The kubelet waits until then, at most for the grace period.
      httpGet: {path: /stop, port: 6337, scheme: HTTP}
  {{- else if .Values.preStopSeconds }}
  lifecycle:
    preStop:
      # Services remove the pod as soon as it is deleted, but proxies and clients notice that later. The server keeps
      # serving requests until then.
      exec:
        command: [sleep, {{ int .Values.preStopSeconds | quote }}]
  {{- end }}
  resources:
    {{- include "qdrant.resources" .Values.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  volumeMounts:
    - {name: qdrant-storage, mountPath: /qdrant/storage}
    - {name: qdrant-snapshots, mountPath: /qdrant/snapshots}
    {{- if .Values.persistence.audit.enabled }}
    - {name: qdrant-audit, mountPath: /qdrant/audit}
    {{- end }}
    - {name: qdrant-config, mountPath: /qdrant/config/production.yaml, subPath: production.yaml, readOnly: true}
    - {name: qdrant-config, mountPath: /qdrant/config/start.sh, subPath: {{ .Values.shepherd.enabled | ternary "start-with-shepherd.sh" "start.sh" }}, readOnly: true}
    - {name: qdrant-init, mountPath: /qdrant/init}
    {{- if .Values.shepherd.enabled }}
    - {name: shepherd, mountPath: /qdrant/shepherd, readOnly: true}
    {{- end }}
    {{- if include "qdrant.divertsPeers" . }}
    # The init container writes this file. It is writable, so that the start script can end the diversions of a dead sidecar.
    - {name: shepherd, mountPath: /etc/hosts, subPath: hosts}
    {{- end }}
    {{- if eq .Values.tls.mode "strict" }}
    - {name: qdrant-tls, mountPath: /qdrant/tls, readOnly: true}
    {{- end }}
    {{- with .Values.extraVolumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{/*
The resources of a container. A null amount is left out, so that a values file can remove a default.
Usage: {{ include "qdrant.resources" .Values.resources }}
*/}}
{{- define "qdrant.resources" -}}
{{- $resources := dict -}}
{{- range $part, $amounts := . -}}
{{- if kindIs "map" $amounts -}}
{{- $kept := dict -}}
{{- range $name, $amount := $amounts -}}
{{- if not (kindIs "invalid" $amount) -}}{{- $_ := set $kept $name $amount -}}{{- end -}}
{{- end -}}
{{- $_ := set $resources $part $kept -}}
{{- else if $amounts -}}
{{- $_ := set $resources $part $amounts -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end }}

{{/*
An amount such as 500m, 1.5Gi or 1e3 as a number, to compare it with others.
Usage: {{ include "qdrant.amount" "500m" | float64 }}
*/}}
{{- define "qdrant.amount" -}}
{{- $text := toString . -}}
{{- $number := regexFind "^[0-9.]+([eE][+-]?[0-9]+)?" $text -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18
  "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 "Ei" 1152921504606846976 -}}
{{- mulf (float64 $number) (get $units (trimPrefix $number $text) | default 1) -}}
{{- end }}

{{/*
A probe of the server, or of another port, which belongs to shepherd.
Usage: {{ include "qdrant.pod.probe" (dict "root" $ "path" "/readyz" "port" 6337 "probe" .Values.probes.readiness) }}
*/}}
{{- define "qdrant.pod.probe" -}}
{{- if or (not .root) (not .path) (not .probe) }}{{ fail "qdrant.pod.probe: needs root, path and probe" }}{{ end -}}
httpGet:
  path: {{ .path }}
  port: {{ .port | default "http" }}
  scheme: {{ empty .port | ternary (include "qdrant.scheme" .root | upper) "HTTP" }}
periodSeconds: {{ int .probe.periodSeconds }}
timeoutSeconds: {{ int .probe.timeoutSeconds }}
failureThreshold: {{ int .probe.failureThreshold }}
{{- end }}

{{/* The environment of the server. API keys come from the Secret only. */}}
{{- define "qdrant.pod.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
# The server creates this file after startup. Its default directory is read-only.
- name: QDRANT_INIT_FILE_PATH
  value: /qdrant/init/.qdrant-initialized
{{- with include "qdrant.auth.secretName" . }}
- name: QDRANT__SERVICE__API_KEY
  valueFrom:
    secretKeyRef: {name: {{ . | quote }}, key: {{ $.Values.auth.keys.apiKey | quote }}}
# Optional entries: without one, the variable is not set. Qdrant 1.18 would treat an empty value as a key.
- name: QDRANT__SERVICE__READ_ONLY_API_KEY
  valueFrom:
    secretKeyRef: {name: {{ . | quote }}, key: {{ $.Values.auth.keys.readOnlyApiKey | quote }}, optional: true}
- name: QDRANT__SERVICE__ALT_API_KEY
  valueFrom:
    secretKeyRef: {name: {{ . | quote }}, key: {{ $.Values.auth.keys.altApiKey | quote }}, optional: true}
{{- end }}
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The volumes of the pod, without the claims of the StatefulSet. */}}
{{- define "qdrant.pod.volumes" -}}
- name: qdrant-config
  configMap:
    name: {{ include "qdrant.fullname" . | quote }}
- name: qdrant-init
  emptyDir: {}
{{- if .Values.shepherd.enabled }}
{{ include "qdrant.shepherd.volumes" . }}
{{- include "qdrant.shepherd.keysVolume" . }}
# The decisions of the init container, for the server and the sidecar.
- name: shepherd
  emptyDir: {}
{{- end }}
{{- if not .Values.persistence.snapshots.enabled }}
- name: qdrant-snapshots
  emptyDir: {}
{{- end }}
{{- if eq .Values.tls.mode "strict" }}
- name: qdrant-tls
  secret:
    secretName: {{ include "qdrant.tls.secretName" . | quote }}
    {{- if include "qdrant.tls.live" . }}
    # With a list of entries, the pod does not start until shepherd has written them.
    items:
      {{- range list .Values.tls.certKey .Values.tls.keyKey .Values.tls.caKey | uniq }}
      - {key: {{ . | quote }}, path: {{ . | quote }}}
      {{- end }}
    {{- end }}
{{- end }}
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The volumes that have claims, as a list. Each has the name of its claim template, and its values as volume. */}}
{{- define "qdrant.volumes" -}}
{{- $volumes := list (dict "name" "qdrant-storage" "volume" .Values.persistence.data) -}}
{{- range $key := list "snapshots" "audit" -}}
{{- $volume := get $.Values.persistence $key -}}
{{- if $volume.enabled -}}{{- $volumes = append $volumes (dict "name" (printf "qdrant-%s" $key) "volume" $volume) -}}{{- end -}}
{{- end -}}
{{- toJson $volumes -}}
{{- end }}

{{/*
A claim template. It includes apiVersion and kind, which the API server would add, so that GitOps tools see no
difference.
Usage: {{ include "qdrant.claimTemplate" (dict "root" $ "name" "qdrant-storage" "volume" .Values.persistence.data) }}
*/}}
{{- define "qdrant.claimTemplate" -}}
{{- if or (not .root) (not .name) (not .volume) }}{{ fail "qdrant.claimTemplate: needs root, name and volume" }}{{ end -}}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: {{ .name }}
    labels:
      {{- include "qdrant.selectorLabels" .root | nindent 6 }}
      {{- with .volume.labels }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    {{- with .volume.annotations }}
    annotations:
      {{- toYaml . | nindent 6 }}
    {{- end }}
  spec:
    accessModes:
      {{- toYaml .volume.accessModes | nindent 6 }}
    {{- if not (kindIs "invalid" .volume.storageClass) }}
    storageClassName: {{ .volume.storageClass | quote }}
    {{- end }}
    {{- with .volume.volumeAttributesClass }}
    volumeAttributesClassName: {{ . | quote }}
    {{- end }}
    resources:
      requests:
        storage: {{ .volume.size | quote }}
    volumeMode: Filesystem
{{- end }}

{{/* The pod anti-affinity by host, with `affinity` merged over it. */}}
{{- define "qdrant.pod.affinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "qdrant.selectorLabels" . | fromYaml)) -}}
{{- $affinity := dict -}}
{{- if eq .Values.podAntiAffinity "soft" -}}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term))) -}}
{{- else if eq .Values.podAntiAffinity "hard" -}}
{{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term)) -}}
{{- end -}}
{{- toYaml (mergeOverwrite $affinity (deepCopy .Values.affinity)) -}}
{{- end }}

{{/*
The spread over zones, and topologySpreadConstraints. The API server refuses two constraints for one label, so that of a
person replaces the chart's.
*/}}
{{- define "qdrant.pod.topologySpread" -}}
{{- $constraints := list -}}
{{- $given := list -}}
{{- range .Values.topologySpreadConstraints -}}{{- $given = append $given .topologyKey -}}{{- end -}}
{{- with .Values.zoneSpread -}}
{{- if and (ne .mode "none") (not (has .topologyKey $given)) -}}
{{- $constraints = append $constraints (dict
  "maxSkew" 1
  "topologyKey" .topologyKey
  "whenUnsatisfiable" (eq .mode "hard" | ternary "DoNotSchedule" "ScheduleAnyway")
  "labelSelector" (dict "matchLabels" (include "qdrant.selectorLabels" $ | fromYaml))) -}}
{{- end -}}
{{- end -}}
{{- toYaml (concat $constraints .Values.topologySpreadConstraints) -}}
{{- end }}
