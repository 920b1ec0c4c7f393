{{- include "qdrant.values" . -}}
{{- if and .Values.helmTest.enabled (or .Values.shepherd.enabled (ne .Values.tls.mode "strict")) }}
# `helm test`: checks that all peers form one cluster with one leader, that writes and reads succeed with the API key,
# and that requests without it are refused. Without shepherd, the test uses the server's image, which has bash but no
# curl, and so cannot use TLS.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "qdrant.fullname" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- /* Other labels than those of the selector, so that the Services do not select this pod. */}}
    {{- mergeOverwrite (include "qdrant.labels" . | fromYaml) (include "qdrant.podLabels" . | fromJson) (include "qdrant.test.labels" . | fromYaml) | toYaml | nindent 4 }}
  annotations:
    {{- merge (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation") (include "qdrant.podAnnotations" (dict "root" .) | fromJson) .Values.commonAnnotations | toYaml | nindent 4 }}
spec:
  {{- include "qdrant.helper.podOptions" . | nindent 2 }}
  restartPolicy: Never
  serviceAccountName: {{ include "qdrant.serviceAccount.name" . | quote }}
  containers:
    {{- if .Values.shepherd.enabled }}
    - name: test
      image: {{ include "qdrant.shepherd.image" . | quote }}
      imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
      args: [check]
      env:
        {{- include "qdrant.shepherd.env" . | nindent 8 }}
        - {name: SHEPHERD_LOG_LEVEL, value: {{ .Values.shepherd.logLevel | quote }}}
        - {name: SHEPHERD_SERVICE, value: {{ include "qdrant.service.domain" (dict "root" . "service" (include "qdrant.fullname" .) "namespace" "$(SHEPHERD_NAMESPACE)") | quote }}}
        - {name: SHEPHERD_REPLICAS, value: {{ include "qdrant.replicas" . | default .Values.autoscaling.minReplicas | quote }}}
      {{- with include "qdrant.shepherd.peerMounts" . }}
      volumeMounts:
        {{- . | trim | nindent 8 }}
      {{- end }}
    {{- else }}
    - name: test
      image: {{ include "qdrant.image" . }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      env:
        - name: NAMESPACE
          valueFrom:
            fieldRef: {fieldPath: metadata.namespace}
        - name: SERVICE
          value: {{ include "qdrant.service.domain" (dict "root" . "service" (include "qdrant.fullname" .) "namespace" "$(NAMESPACE)") | quote }}
        - name: CLUSTER
          value: {{ .Values.cluster.enabled | quote }}
        - name: PEERS
          value: {{ include "qdrant.replicas" . | default .Values.autoscaling.minReplicas | quote }}
        {{- with include "qdrant.auth.secretName" . }}
        - name: API_KEY
          valueFrom:
            secretKeyRef: {name: {{ . | quote }}, key: {{ $.Values.auth.keys.apiKey | quote }}}
        {{- end }}
      command:
        - /bin/bash
        - -c
        - |
          {{- include "qdrant.test.script" . | nindent 10 }}
    {{- end }}
      securityContext:
        {{- toYaml .Values.securityContext | nindent 8 }}
      resources:
        {{- include "qdrant.resources" .Values.helmTest.resources | nindent 8 }}
  {{- if .Values.shepherd.enabled }}
  {{- with include "qdrant.shepherd.peerVolumes" . }}
  volumes:
    {{- . | trim | nindent 4 }}
  {{- end }}
  {{- end }}
{{- end }}
