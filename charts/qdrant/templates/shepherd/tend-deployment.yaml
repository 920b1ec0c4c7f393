{{- include "qdrant.values" . -}}
{{- if .Values.shepherd.enabled }}
# The component that changes the cluster. To see its state, run
# `kubectl exec deploy/{{ include "qdrant.shepherd.name" . }} -- /shepherd status`.
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.shepherd.name" .) "labels" (include "qdrant.shepherd.selectorLabels" . | fromYaml)) | nindent 2 }}
spec:
  replicas: 1
  # Only the holder of the Lease acts, so a new pod can start while the old one still runs.
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "qdrant.shepherd.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- $labels := merge (include "qdrant.backup.identityLabels" . | fromYaml) (include "qdrant.shepherd.selectorLabels" . | fromYaml) }}
      {{- include "qdrant.helper.metadata" (dict "root" . "labels" $labels "port" 6338 "identity" (and .Values.backup.enabled .Values.backup.serviceAccountAnnotations)) | nindent 6 }}
    spec:
      {{- include "qdrant.tend.podOptions" . | nindent 6 }}
      serviceAccountName: {{ include "qdrant.shepherd.name" . | quote }}
      terminationGracePeriodSeconds: 30
      containers:
        - name: tend
          image: {{ include "qdrant.shepherd.image" . | quote }}
          imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
          args: [tend]
          env:
            {{- include "qdrant.shepherd.env" . | nindent 12 }}
            - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.tend.logLevel | default .Values.shepherd.logLevel | quote }}}
            - {name: SHEPHERD_LEADER_LEASE, value: {{ include "qdrant.shepherd.name" . | quote }}}
            {{- if .Values.autoscaling.enabled }}
            - {name: SHEPHERD_AUTOSCALED, value: "true"}
            {{- end }}
            - {name: SHEPHERD_STATE_CONFIGMAP, value: {{ include "qdrant.shepherd.name" . | quote }}}
            {{- with .Values.shepherd.tend }}
            - {name: SHEPHERD_INTERVAL, value: {{ include "qdrant.duration" .interval }}}
            - {name: SHEPHERD_CONFIRM, value: {{ .confirmations | quote }}}
            - {name: SHEPHERD_DRY_RUN, value: {{ .dryRun | quote }}}
            {{- end }}
            {{- with .Values.standby.role }}
            - {name: SHEPHERD_ROLE, value: {{ . }}}
            - {name: SHEPHERD_WRITING_PROXIES, value: "app={{ include "qdrant.name" $ }}-proxy,app.kubernetes.io/instance={{ $.Release.Name }},qdrant-shepherd.io/role!=standby"}
            {{- end }}
            {{- if include "qdrant.evictsProxies" . }}
            - {name: SHEPHERD_EVICT_DEAD_PROXIES, value: "app={{ include "qdrant.name" . }}-proxy,app.kubernetes.io/instance={{ .Release.Name }}"}
            {{- end }}
            {{- with without (list (include "qdrant.peerTimeout" .)) "60" | first }}
            - {name: SHEPHERD_PEER_TIMEOUT, value: {{ . }}s}
            {{- end }}
            {{- with .Values.collection.minReplicationFactor }}
            - {name: SHEPHERD_MIN_REPLICATION_FACTOR, value: {{ int . | quote }}}
            {{- end }}
            {{- if gt (include "qdrant.writeConsistencyFactor" . | int) 1 }}
            - {name: SHEPHERD_DEFAULT_REPLICATION, value: {{ include "qdrant.replicationFactor" . | quote }}}
            - {name: SHEPHERD_DEFAULT_WRITE_CONSISTENCY, value: {{ include "qdrant.writeConsistencyFactor" . | quote }}}
            {{- end }}
            {{- with .Values.collection.writeConsistencyFactor }}
            - {name: SHEPHERD_WRITE_CONSISTENCY_FACTOR, value: {{ int . | quote }}}
            {{- end }}
            {{- if include "qdrant.spareReplicas" . }}
            - {name: SHEPHERD_SPARE_REPLICAS_UP_TO, value: {{ include "qdrant.replicationFactor" . | quote }}}
            {{- with .Values.collection.spareReplicasExcept }}
            - {name: SHEPHERD_SPARE_REPLICAS_EXCEPT, value: {{ join "," . | quote }}}
            {{- end }}
            {{- end }}
            {{- $searchReplicas := and .Values.autoscaling.enabled .Values.autoscaling.searchReplicas.enabled (not (include "qdrant.standby" .)) }}
            {{- if $searchReplicas }}
            - {name: SHEPHERD_SEARCH_REPLICAS_ABOVE, value: {{ int .Values.autoscaling.minReplicas | quote }}}
            {{- with .Values.autoscaling.searchReplicas.except }}
            - {name: SHEPHERD_SEARCH_REPLICAS_EXCEPT, value: {{ join "," . | quote }}}
            {{- end }}
            {{- end }}
            {{- if or $searchReplicas (include "qdrant.spareReplicas" .) }}
            {{- with (.Values.resources.limits).memory | default (.Values.resources.requests).memory }}
            - {name: SHEPHERD_SEARCH_REPLICAS_MEMORY, value: {{ quote . }}}
            {{- end }}
            {{- end }}
            {{- if .Values.searchTuning.enabled }}
            - {name: SHEPHERD_SEARCH_TUNING, value: "true"}
            {{- with .Values.searchTuning.except }}
            - {name: SHEPHERD_SEARCH_TUNING_EXCEPT, value: {{ join "," . | quote }}}
            {{- end }}
            {{- if .Values.autoscaling.enabled }}
            - {name: SHEPHERD_MOST_PODS, value: {{ int .Values.autoscaling.maxReplicas | quote }}}
            {{- end }}
            {{- end }}
            {{- with .Values.rebalance }}
            - {name: SHEPHERD_STRATEGY, value: {{ .strategy | quote }}}
            - {name: SHEPHERD_MAX_CONCURRENT_TRANSFERS, value: {{ .maxConcurrentTransfers | quote }}}
            {{- with .method }}
            - {name: SHEPHERD_TRANSFER_METHOD, value: {{ . | quote }}}
            {{- end }}
            {{- with .untouched }}
            - {name: SHEPHERD_UNTOUCHED, value: {{ join "," . | quote }}}
            {{- end }}
            {{- if .dropSurplus }}
            - {name: SHEPHERD_DROP_SURPLUS, value: "true"}
            {{- end }}
            - {name: SHEPHERD_READ_NODES, value: {{ .readNodeZones | quote }}}
            {{- end }}
            {{- if .Values.rollout.temporaryReplicas.enabled }}
            - {name: SHEPHERD_TEMPORARY_REPLICAS_BYTES, value: {{ .Values.rollout.temporaryReplicas.maxBytes | quote }}}
            {{- end }}
            - {name: SHEPHERD_COMPARE_REQUESTS_PER_MINUTE, value: {{ int .Values.compare.requestsPerMinute | quote }}}
            - {name: SHEPHERD_REPAIR_TRANSFERS, value: {{ .Values.compare.repairTransfers | quote }}}
            {{- with include "qdrant.quotas" . }}
            - {name: SHEPHERD_QUOTAS, value: {{ . | quote }}}
            {{- end }}
            {{- if eq .Values.tls.mode "strict" }}
            {{- include "qdrant.tls.tendEnv" . | nindent 12 }}
            {{- end }}
            {{- if .Values.backup.enabled }}
            {{- include "qdrant.backup.env" (dict "root" . "command" "tend") | nindent 12 }}
            {{- end }}
            {{- if .Values.volumeSnapshots.enabled }}
            - {name: SHEPHERD_VOLUME_SNAPSHOT_OBJECT, value: {{ include "qdrant.volumeSnapshots.name" . | quote }}}
            - {name: SHEPHERD_VOLUME_SNAPSHOT_RPO, value: {{ include "qdrant.seconds" .Values.volumeSnapshots.rpo }}s}
            {{- end }}
            {{- if .Values.persistence.growth.enabled }}
            - {name: SHEPHERD_GROW, value: "true"}
            - {name: SHEPHERD_RESIZE_RESTART_AFTER, value: {{ include "qdrant.seconds" .Values.persistence.growth.restartAfter }}s}
            {{- end }}
            {{- with .Values.recovery }}
            - {name: SHEPHERD_REPLACE_LOST_VOLUMES, value: {{ .replaceLostVolumes | quote }}}
            {{- if .deleteClaims }}
            - {name: SHEPHERD_DELETE_CLAIMS, value: "true"}
            {{- end }}
            {{- if .replaceLostNodes }}
            - {name: SHEPHERD_LOST_NODE_AFTER, value: {{ include "qdrant.seconds" .lostNodeAfter }}s}
            {{- end }}
            {{- end }}
            {{- if include "qdrant.declarations" . }}
            - {name: SHEPHERD_FILE, value: /qdrant/declarations/values.json}
            {{- /* Not more than the fewest pods, because the guard refuses to scale below a replication factor. */}}
            - {name: SHEPHERD_TOKEN_REPLICAS, value: {{ include "qdrant.peers" . | min 3 | max 1 | quote }}}
            {{- end }}
          ports:
            - {name: shepherd, containerPort: 6338, protocol: TCP}
          livenessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /healthz, port: shepherd}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            {{- include "qdrant.resources" .Values.shepherd.tend.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            {{- include "qdrant.shepherd.tokenMount" . | nindent 12 }}
            {{- with include "qdrant.shepherd.peerMounts" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- if .Values.backup.enabled }}
            - {name: backup, mountPath: /qdrant/backup, readOnly: true}
            {{- end }}
            {{- if include "qdrant.declarations" . }}
            - {name: declarations, mountPath: /qdrant/declarations, readOnly: true}
            {{- end }}
      volumes:
        {{- if include "qdrant.declarations" . }}
        - name: declarations
          configMap:
            name: {{ include "qdrant.fullname" . }}-declarations
            items: [{key: {{ include "qdrant.declarations.key" . }}, path: values.json}]
        {{- end }}
        {{- if .Values.backup.enabled }}
        # The access key, without the signing key. tend must run without them too.
        - name: backup
          secret:
            secretName: {{ .Values.backup.sharedSecret | default .Values.backup.existingSecret | quote }}
            optional: true
            items:
              {{- $ofAmazon := list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" "AWS_SESSION_TOKEN" }}
              {{- range eq .Values.backup.store.provider "azure" | ternary (list "AZURE_STORAGE_KEY") $ofAmazon }}
              - {key: {{ . }}, path: {{ . }}}
              {{- end }}
        {{- end }}
        {{- include "qdrant.shepherd.volumes" . | nindent 8 }}
        {{- with include "qdrant.shepherd.peerVolumes" . }}
        {{- . | trim | nindent 8 }}
        {{- end }}
{{- end }}
