{{- include "qdrant.values" . -}}
{{- if include "qdrant.standby" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "qdrant.follow.metadata" . | nindent 2 }}
spec:
  replicas: 1
  # Only one follower may change the copies.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- include "qdrant.follow.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.follow.selectorLabels" "port" 6338) | nindent 6 }}
    spec:
      {{- include "qdrant.helper.podOptions" . | nindent 6 }}
      serviceAccountName: {{ include "qdrant.serviceAccount.name" . | quote }}
      containers:
        - name: shepherd-follow
          image: {{ include "qdrant.shepherd.image" . | quote }}
          imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
          args: [follow]
          env:
            {{- include "qdrant.shepherd.env" . | nindent 12 }}
            - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
            - {name: SHEPHERD_PEERS, value: {{ include "qdrant.peers" . | max 1 | quote }}}
            {{- include "qdrant.standby.sourceEnv" . | nindent 12 }}
            {{- with .Values.cluster.grpcTimeoutMs }}
            - {name: SHEPHERD_WRITE_TIMEOUT, value: {{ int . }}ms}
            {{- end }}
            {{- with .Values.standby }}
            - {name: SHEPHERD_INTERVAL, value: {{ include "qdrant.duration" .interval }}}
            - {name: SHEPHERD_PATIENCE, value: {{ include "qdrant.duration" .patience }}}
            - {name: SHEPHERD_RPO, value: {{ include "qdrant.duration" (include "qdrant.standby.rpo" $) }}}
            {{- with .serverVersions }}
            - {name: SHEPHERD_SERVER_VERSIONS, value: {{ join "," . | quote }}}
            {{- end }}
            {{- with .maxBytesPerSecond }}
            - {name: SHEPHERD_MAX_RATE, value: {{ . | quote }}}
            {{- end }}
            {{- end }}
            {{- if include "qdrant.declarations" . }}
            - {name: SHEPHERD_FILE, value: /qdrant/follow/values.json}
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
          {{- $files := or .Values.standby.caConfigMap .Values.standby.existingSecret (include "qdrant.declarations" .) }}
          {{- if or $files (include "qdrant.shepherd.peerMounts" .) }}
          volumeMounts:
            {{- if $files }}
            - {name: follow, mountPath: /qdrant/follow, readOnly: true}
            {{- end }}
            {{- with include "qdrant.shepherd.peerMounts" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
      volumes:
        {{- with include "qdrant.shepherd.peerVolumes" . }}
        {{- . | trim | nindent 8 }}
        {{- end }}
        {{- end }}
        {{- if $files }}
        - name: follow
          projected:
            defaultMode: 0444
            sources:
              {{- with include "qdrant.standby.sourceFiles" . }}
              {{- . | trim | nindent 14 }}
              {{- end }}
              {{- if include "qdrant.declarations" . }}
              - configMap:
                  name: {{ include "qdrant.fullname" . }}-declarations
                  items: [{key: {{ include "qdrant.declarations.key" . }}, path: values.json}]
              {{- end }}
        {{- end }}
{{- end }}
