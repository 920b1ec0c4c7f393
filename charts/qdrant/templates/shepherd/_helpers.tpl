{{/*
Shepherd: its containers in the pods of the server, and what they share with the Deployment.
*/}}

{{/* The selector of the Deployment. It differs from the server's, so that the Services do not select its pod. */}}
{{- define "qdrant.shepherd.selectorLabels" -}}
app: {{ include "qdrant.name" . }}-shepherd
app.kubernetes.io/name: {{ include "qdrant.name" . }}-shepherd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/*
The grace period of the pods, in seconds. With shepherd it holds the default rollout.maxWait and permits for the ten pods
of the default autoscaling.maxReplicas. For more it doubles: each change restarts all pods.
*/}}
{{- define "qdrant.gracePeriod" -}}
{{- if kindIs "invalid" .Values.terminationGracePeriodSeconds }}
{{- $grace := .Values.shepherd.enabled | ternary 5400 120 }}
{{- $longest := include "qdrant.longestStop" . | int }}
{{- range .Values.shepherd.enabled | ternary 18 0 | until }}
{{- if lt $grace $longest }}{{ $grace = mul $grace 2 }}{{ end }}
{{- end }}
{{- $grace }}
{{- else }}
{{- int .Values.terminationGracePeriodSeconds }}
{{- end }}
{{- end }}

{{/* The seconds that a stop may take. Pods that are deleted together wait together, and then stop one by one, each with the permit. */}}
{{- define "qdrant.longestStop" -}}
{{- $most := .Values.autoscaling.enabled | ternary .Values.autoscaling.maxReplicas (include "qdrant.peers" .) | int -}}
{{- add (include "qdrant.seconds" .Values.rollout.maxWait) (include "qdrant.seconds" .Values.rollout.permitFor | mul $most) (int .Values.preStopSeconds) 60 -}}
{{- end }}

{{/* A duration such as 500ms, 1m30s or 7d, in milliseconds, rounded up. */}}
{{- define "qdrant.milliseconds" -}}
{{- $units := dict "ns" 1e-6 "us" 1e-3 "ms" 1 "s" 1e3 "m" 6e4 "h" 36e5 "d" 864e5 "w" 6048e5 "y" 31536e6 -}}
{{- $sum := 0 -}}
{{- range regexFindAll "[0-9.]+[a-z]+" . -1 -}}
{{- $sum = addf $sum (regexFind "[a-z]+" . | get $units | mulf (regexFind "[0-9.]+" .)) -}}
{{- end -}}
{{- ceil $sum | int64 -}}
{{- end }}

{{/* A duration in seconds, rounded up. Usage: {{ include "qdrant.seconds" .Values.rollout.maxWait }} */}}
{{- define "qdrant.seconds" -}}
{{- div (include "qdrant.milliseconds" . | add 999) 1000 -}}
{{- end }}

{{/* A duration as Go reads it. */}}
{{- define "qdrant.duration" -}}
{{- $ms := include "qdrant.milliseconds" . -}}
{{- if mod $ms 1000 }}{{ $ms }}ms{{ else }}{{ div $ms 1000 }}s{{ end -}}
{{- end }}

{{/*
The number of ordinals in the roles. RBAC has no patterns, so the roles list each pod and claim by name. The number is
always the maximum of `replicas`: if it followed the values, a pod that is scaled away would lose its permissions when
it needs them.
*/}}
{{- define "qdrant.shepherd.ordinals" -}}
100
{{- end }}

{{/*
The names of the pods, or of their data claims.
Usage: {{ include "qdrant.shepherd.ordinalNames" (dict "root" $ "prefix" "qdrant-storage-") }}
*/}}
{{- define "qdrant.shepherd.ordinalNames" -}}
{{- if not .root }}{{ fail "qdrant.shepherd.ordinalNames: needs root" }}{{ end -}}
{{- $fullname := include "qdrant.fullname" .root }}
{{- range $ordinal := include "qdrant.shepherd.ordinals" .root | int | until }}
- {{ $.prefix }}{{ $fullname }}-{{ $ordinal }}
{{- end }}
{{- end }}

{{/*
The names of all claims that the pods can have. They do not follow the values: Helm changes the Roles also in an upgrade whose
StatefulSet is refused.
*/}}
{{- define "qdrant.shepherd.claimNames" -}}
{{- range list "qdrant-storage-" "qdrant-snapshots-" "qdrant-audit-" }}
{{- include "qdrant.shepherd.ordinalNames" (dict "root" $ "prefix" .) }}
{{- end }}
{{- end }}

{{/* Not empty if the sidecars fence their servers. */}}
{{- define "qdrant.fences" -}}
{{- if and .Values.shepherd.enabled .Values.cluster.enabled .Values.fence.enabled }}true{{ end }}
{{- end }}

{{/* The environment of every shepherd container. */}}
{{- define "qdrant.shepherd.env" -}}
- {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
- {name: SHEPHERD_MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory}}}
- {name: SHEPHERD_POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: SHEPHERD_STATEFULSET, value: {{ include "qdrant.fullname" . | quote }}}
- {name: SHEPHERD_DOMAIN, value: {{ include "qdrant.headless.domain" (dict "root" . "namespace" "$(SHEPHERD_NAMESPACE)") | quote }}}
- {name: SHEPHERD_SCHEME, value: {{ include "qdrant.scheme" . | quote }}}
- {name: SHEPHERD_P2P_SCHEME, value: {{ include "qdrant.p2p.scheme" . | quote }}}
{{- if eq .Values.tls.mode "strict" }}
- {name: SHEPHERD_CA_FILE, value: /qdrant/tls/{{ .Values.tls.caKey }}}
{{- end }}
{{- if include "qdrant.auth.secretName" . }}
{{- /* Files, because shepherd must notice when the keys are replaced: nothing restarts its Deployment then. */}}
- {name: SHEPHERD_API_KEY_FILE, value: /qdrant/keys/api-key}
- {name: SHEPHERD_ALT_API_KEY_FILE, value: /qdrant/keys/alt-api-key}
{{- end }}
{{- /* All commands look at the same pods: a start that knows fewer than tend could miss the claims of others. */}}
- {name: SHEPHERD_REPLICAS_LIMIT, value: {{ include "qdrant.shepherd.ordinals" . | quote }}}
- {name: SHEPHERD_LEASE, value: {{ include "qdrant.shepherd.permit.name" . | quote }}}
{{- end }}

{{/* The init container and the sidecar. Only they mount the token of the ServiceAccount, not the server. */}}
{{- define "qdrant.shepherd.containers" -}}
- name: shepherd-start
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  args: [start]
  env:
    {{- include "qdrant.shepherd.env" . | nindent 4 }}
    {{- with include "qdrant.serverVersion" . }}
    - {name: SHEPHERD_SERVER_VERSION, value: {{ . | quote }}}
    {{- end }}
    {{- if include "qdrant.untestedMinor" . }}
    - {name: SHEPHERD_ALLOW_UNTESTED_MINOR, value: {{ .Values.image.allowUntestedMinor | quote }}}
    {{- end }}
    {{- if .Values.cluster.allowUnclusteredData }}
    - {name: SHEPHERD_ALLOW_UNCLUSTERED_DATA, value: "true"}
    {{- end }}
    - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
    - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
    - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
    {{- if include "qdrant.watchesNodes" . }}
    - {name: SHEPHERD_NODE_FAILURE, value: "true"}
    {{- end }}
    - {name: SHEPHERD_SET_ASIDE_KEEP, value: {{ printf "%dh" (mul 24 (int .Values.recovery.setAsideDays)) | quote }}}
  resources:
    {{- include "qdrant.resources" .Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  volumeMounts:
    - {name: qdrant-storage, mountPath: /qdrant/storage}
    {{- include "qdrant.shepherd.mounts" . | nindent 4 }}
- name: shepherd-watch
  image: {{ include "qdrant.shepherd.image" . | quote }}
  imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
  # A native sidecar starts before the server and ends after it, so it handles every stop.
  restartPolicy: Always
  args: [watch]
  env:
    {{- include "qdrant.shepherd.env" . | nindent 4 }}
    - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
    - {name: SHEPHERD_POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
    - {name: SHEPHERD_SHARED, value: /qdrant/shepherd}
    {{- with include "qdrant.serverVersion" . }}
    - {name: SHEPHERD_SERVER_VERSION, value: {{ . | quote }}}
    {{- end }}
    - {name: SHEPHERD_STATE_CONFIGMAP, value: {{ include "qdrant.shepherd.name" . | quote }}}
    - {name: SHEPHERD_API_WAIT, value: {{ include "qdrant.duration" .Values.rollout.apiWait }}}
    - {name: SHEPHERD_MAX_WAIT, value: {{ include "qdrant.duration" .Values.rollout.maxWait }}}
    {{- if .Values.rollout.temporaryReplicas.enabled }}
    - {name: SHEPHERD_TEMPORARY_REPLICAS_WAIT, value: {{ include "qdrant.duration" .Values.rollout.temporaryReplicas.maxWait }}}
    {{- end }}
    - {name: SHEPHERD_TRANSFER_LEADERSHIP, value: {{ .Values.rollout.transferLeadership | quote }}}
    - {name: SHEPHERD_PERMIT_FOR, value: {{ include "qdrant.duration" .Values.rollout.permitFor }}}
    - {name: SHEPHERD_GRACE_PERIOD, value: {{ printf "%ss" (include "qdrant.gracePeriod" .) | quote }}}
    - {name: SHEPHERD_PRESTOP, value: {{ printf "%ds" (int .Values.preStopSeconds) | quote }}}
    {{- if .Values.audit.enabled }}
    {{- include "qdrant.audit.env" . | nindent 4 }}
    {{- end }}
    {{- if include "qdrant.backup.log" . }}
    - {name: SHEPHERD_WAL_LISTEN, value: ":6340"}
    {{- end }}
    {{- /* Also without a standby.role, so that setting one restarts no server. */}}
    - {name: SHEPHERD_CHANGES_LISTEN, value: ":6342"}
    {{- if include "qdrant.fences" . }}
    - {name: SHEPHERD_FENCE_AFTER, value: {{ int .Values.fence.afterSeconds }}s}
    - {name: SHEPHERD_SERVER_FILES, value: /qdrant/init}
    {{- /* The pod must have left the Services before its server runs again. */}}
    - {name: SHEPHERD_FENCE_ALONE_FOR, value: {{ mul (int .Values.probes.readiness.periodSeconds) (int .Values.probes.readiness.failureThreshold) | add 5 }}s}
    {{- end }}
    {{- if include "qdrant.watchesNodes" . }}
    - {name: SHEPHERD_NODE_FAILURE, value: "true"}
    {{- end }}
    {{- if eq .Values.tls.mode "strict" }}
    - {name: SHEPHERD_CERT_FILE, value: /qdrant/tls/{{ .Values.tls.certKey }}}
    - {name: SHEPHERD_KEY_FILE, value: /qdrant/tls/{{ .Values.tls.keyKey }}}
    - {name: SHEPHERD_TLS_PEERS, value: {{ eq (include "qdrant.p2p.scheme" .) "https" | quote }}}
    - {name: SHEPHERD_RESTART_FOR_CERTIFICATES, value: {{ eq .Values.tls.restart "auto" | quote }}}
    {{- end }}
  ports:
    - {name: watch, containerPort: 6337, protocol: TCP}
    - {name: shepherd, containerPort: 6338, protocol: TCP}
    {{- if include "qdrant.backup.log" . }}
    - {name: wal, containerPort: 6340, protocol: TCP}
    {{- end }}
    - {name: changes, containerPort: 6342, protocol: TCP}
  startupProbe:
    httpGet: {path: /healthz, port: watch}
    periodSeconds: 1
    failureThreshold: 60
  livenessProbe:
    httpGet: {path: /healthz, port: watch}
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  resources:
    {{- include "qdrant.resources" .Values.shepherd.resources | nindent 4 }}
  securityContext:
    {{- toYaml .Values.securityContext | nindent 4 }}
  volumeMounts:
    # The sidecar counts stops here, next to the init container's count of starts.
    - {name: qdrant-storage, mountPath: /qdrant/storage}
    {{- if include "qdrant.fences" . }}
    - {name: qdrant-init, mountPath: /qdrant/init}
    {{- end }}
    {{- if .Values.persistence.audit.enabled }}
    - {name: qdrant-audit, mountPath: /qdrant/audit, readOnly: true}
    {{- end }}
    {{- include "qdrant.shepherd.mounts" . | nindent 4 }}
{{- if or .Values.audit.ship.enabled .Values.audit.maxSize }}
{{ include "qdrant.audit.container" . }}
{{- end }}
{{- end }}

{{/* The mounts of both containers: the shared directory, the token, and the files of qdrant.shepherd.peerMounts. */}}
{{- define "qdrant.shepherd.mounts" -}}
- {name: shepherd, mountPath: /qdrant/shepherd}
{{ include "qdrant.shepherd.tokenMount" . }}
{{- include "qdrant.shepherd.peerMounts" . }}
{{- end }}

{{/*
What every container that asks the servers mounts, each on a line of its own: the CA of the server certificate, and the
API keys. No subPath: the kubelet never updates those. Empty without TLS and keys.
*/}}
{{- define "qdrant.shepherd.peerMounts" -}}
{{- if eq .Values.tls.mode "strict" }}
- {name: qdrant-tls, mountPath: /qdrant/tls, readOnly: true}
{{- end }}
{{- if include "qdrant.auth.secretName" . }}
- {name: shepherd-keys, mountPath: /qdrant/keys, readOnly: true}
{{- end }}
{{- end }}

{{/*
The volume with the API keys. Only the main entry is required: without it, the pod does not start. Only shepherd's
containers mount the volume, so every user in them may read it; with another mode, the pod would need an fsGroup.
*/}}
{{- define "qdrant.shepherd.keysVolume" -}}
{{- with include "qdrant.auth.secretName" . }}
- name: shepherd-keys
  projected:
    defaultMode: 0444
    sources:
      - secret:
          name: {{ . | quote }}
          items: [{key: {{ $.Values.auth.keys.apiKey | quote }}, path: api-key}]
      - secret:
          name: {{ . | quote }}
          items: [{key: {{ $.Values.auth.keys.altApiKey | quote }}, path: alt-api-key}]
          optional: true
{{- end }}
{{- end }}

{{/* The volumes of qdrant.shepherd.peerMounts in pods without a server. They need only the CA, not the private key. */}}
{{- define "qdrant.shepherd.peerVolumes" -}}
{{- if eq .Values.tls.mode "strict" }}
- name: qdrant-tls
  secret:
    secretName: {{ include "qdrant.tls.secretName" . | quote }}
    items: [{key: {{ .Values.tls.caKey | quote }}, path: {{ .Values.tls.caKey | quote }}}]
    {{- if include "qdrant.tls.live" . }}
    # tend must start without the entry, because it writes it.
    optional: true
    {{- end }}
{{- end }}
{{- include "qdrant.shepherd.keysVolume" . }}
{{- end }}

{{- define "qdrant.shepherd.tokenMount" -}}
- {name: shepherd-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}

{{/* The token of the ServiceAccount. Kubernetes would mount the same in every container, including the server. */}}
{{- define "qdrant.shepherd.volumes" -}}
- name: shepherd-token
  projected:
    sources:
      - serviceAccountToken: {path: token, expirationSeconds: 3600}
      - configMap:
          name: kube-root-ca.crt
          items: [{key: ca.crt, path: ca.crt}]
      - downwardAPI:
          items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
{{- end }}

{{/* Egress for every pod: to the DNS servers, and to a mesh. No ports are no rule: one without ports would open all. */}}
{{- define "qdrant.commonEgress" -}}
{{- if .Values.networkPolicy.dnsPorts -}}
- ports:
    {{- range .Values.networkPolicy.dnsPorts }}
    - {port: {{ int . }}, protocol: UDP}
    - {port: {{ int . }}, protocol: TCP}
    {{- end }}
  {{- with .Values.networkPolicy.dns }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- include "qdrant.mesh.egress" . }}
{{- end }}

{{/* Egress to the REST API of the servers. */}}
{{- define "qdrant.shepherd.serverEgress" -}}
- to:
    - podSelector:
        matchLabels:
          {{- include "qdrant.selectorLabels" . | nindent 10 }}
  ports:
    - {port: 6333, protocol: TCP}
{{- end }}

{{/* Egress to the API server. */}}
{{- define "qdrant.shepherd.apiServerEgress" -}}
- ports:
    {{- range .Values.networkPolicy.apiServerPorts }}
    - {port: {{ int . }}, protocol: TCP}
    {{- end }}
  {{- with .Values.networkPolicy.apiServer }}
  to:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/*
The spec of the network policy of a Job that calls the API server. It ends with the list of egress rules.
Usage: {{ include "qdrant.helper.policy" (dict "root" $ "labels" "qdrant.keys.labels") }}
*/}}
{{- define "qdrant.helper.policy" -}}
{{- if or (not .root) (not .labels) }}{{ fail "qdrant.helper.policy: needs root and labels" }}{{ end -}}
podSelector:
  matchLabels:
    {{- include .labels .root | nindent 4 }}
# Nothing connects to it.
policyTypes: [Ingress, Egress]
egress:
  {{- include "qdrant.commonEgress" .root | nindent 2 }}
  {{- include "qdrant.shepherd.apiServerEgress" .root | nindent 2 }}
{{- end }}

{{/* What the containers of the hook jobs have in common. */}}
{{- define "qdrant.hook.container" -}}
resources:
  {{- include "qdrant.resources" .Values.shepherd.resources | nindent 2 }}
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
volumeMounts:
  {{- include "qdrant.shepherd.tokenMount" . | nindent 2 }}
{{- end }}
