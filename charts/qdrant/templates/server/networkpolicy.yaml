{{- include "qdrant.values" . -}}
{{- with .Values.networkPolicy }}
{{- if .enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.fullname" $)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "qdrant.selectorLabels" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Clients. The rule always has `from` entries, because a rule without `from` admits everybody.
    - from:
        {{- if $.Values.proxy.enabled }}
        - podSelector:
            matchLabels:
              {{- include "qdrant.proxy.selectorLabels" $ | nindent 14 }}
        {{- with $.Values.proxy.only | ternary list .clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- else }}
        {{- with include "qdrant.networkPolicy.entrance" $ }}
        {{- . | trim | nindent 8 }}
        {{- end }}
        {{- end }}
        - podSelector:
            matchLabels:
              {{- include "qdrant.test.labels" $ | nindent 14 }}
      ports:
        {{- include "qdrant.networkPolicy.clientPorts" $ | nindent 8 }}
    {{- if $.Values.shepherd.enabled }}
    - from:
        - podSelector:
            matchLabels:
              {{- include "qdrant.shepherd.selectorLabels" $ | nindent 14 }}
        {{- if include "qdrant.standby" $ }}
        - podSelector:
            matchLabels:
              {{- include "qdrant.follow.selectorLabels" $ | nindent 14 }}
        {{- end }}
        {{- range include "qdrant.backup.jobs" $ | fromJsonArray }}
        {{- if has .command (list "backup" "restore") }}
        - podSelector:
            matchLabels:
              {{- toYaml .labels | nindent 14 }}
        {{- end }}
        {{- end }}
      ports:
        - {port: 6333, protocol: TCP}
        {{- if $.Values.audit.enabled }}
        # `shepherd audit` asks the sidecars while a peer is down.
        - {port: 6338, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- range include "qdrant.backup.jobs" $ | fromJsonArray }}
    {{- if and (eq .command "backup") (include "qdrant.backup.log" $) }}
    # The WAL.
    - from:
        - podSelector:
            matchLabels:
              {{- toYaml .labels | nindent 14 }}
      ports:
        - {port: 6340, protocol: TCP}
    {{- end }}
    {{- end }}
    {{- if $.Values.standby.role }}
    # The ids in the WAL, for the follower of the other region.
    - from:
        - podSelector:
            matchLabels:
              {{- include "qdrant.proxy.selectorLabels" $ | nindent 14 }}
      ports:
        - {port: 6342, protocol: TCP}
    {{- end }}
    {{- if eq (include "qdrant.slo.via" $) "servers" }}
    {{- include "qdrant.slo.ingress" $ | nindent 4 }}
    {{- end }}
    {{- if $.Values.volumeSnapshots.enabled }}
    # The Job for volume snapshots reads the cluster, and has the sidecars sync their volumes.
    - from:
        - podSelector:
            matchLabels:
              {{- include "qdrant.volumeSnapshots.labels" $ | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6337, protocol: TCP}
    {{- end }}
    {{- if $.Values.cluster.enabled }}
    # Peers. They need port 6333 too: a snapshot transfer downloads from the REST port of the other peer.
    - from:
        - podSelector:
            matchLabels:
              {{- include "qdrant.selectorLabels" $ | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
        {{- if $.Values.shepherd.enabled }}
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- if and $.Values.metrics.enabled .metrics }}
    - from:
        {{- toYaml .metrics | nindent 8 }}
      ports:
        - {port: 6336, protocol: TCP}
        {{- if $.Values.shepherd.enabled }}
        - {port: 6338, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- with .extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    {{- include "qdrant.commonEgress" $ | nindent 4 }}
    {{- if $.Values.cluster.enabled }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "qdrant.selectorLabels" $ | nindent 14 }}
      ports:
        - {port: 6333, protocol: TCP}
        - {port: 6335, protocol: TCP}
        {{- if $.Values.shepherd.enabled }}
        # The probes of the fence.
        - {port: 6338, protocol: TCP}
        {{- end }}
    {{- end }}
    {{- if $.Values.shepherd.enabled }}
    {{- include "qdrant.shepherd.apiServerEgress" $ | nindent 4 }}
    {{- end }}
    {{- with .extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
