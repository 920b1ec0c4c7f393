{{- include "qdrant.values" . -}}
{{- if include "qdrant.keys.needed" . }}
# Creates the Secrets with the API keys and the certificates before the first installation. It does not change those that
# exist.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (include "qdrant.keys.name" .) "annotations" (include "qdrant.hook.keysWeight" . | include "qdrant.keys.hook" | fromYaml)) | nindent 2 }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 300
  template:
    metadata:
      {{- include "qdrant.helper.metadata" (dict "root" . "labels" "qdrant.keys.labels") | nindent 6 }}
    spec:
      {{- include "qdrant.helper.podOptions" . | nindent 6 }}
      restartPolicy: Never
      serviceAccountName: {{ include "qdrant.keys.name" . | quote }}
      containers:
        {{- if include "qdrant.tls.own" . }}
        - name: certificates
          image: {{ include "qdrant.shepherd.image" . | quote }}
          imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
          args: [generate-certificate]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_STATEFULSET, value: {{ include "qdrant.fullname" . | quote }}}
            {{- include "qdrant.tls.env" . | nindent 12 }}
          {{- include "qdrant.hook.container" . | nindent 10 }}
        {{- end }}
        {{- if .Values.auth.generate }}
        - name: keys
          image: {{ include "qdrant.shepherd.image" . | quote }}
          imagePullPolicy: {{ .Values.shepherd.image.pullPolicy }}
          args: [generate-key]
          env:
            - {name: SHEPHERD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: SHEPHERD_SECRET, value: {{ include "qdrant.keys.name" . | quote }}}
            - {name: SHEPHERD_SECRET_KEYS, value: {{ printf "%s,%s" .Values.auth.keys.apiKey .Values.auth.keys.readOnlyApiKey | quote }}}
          {{- include "qdrant.hook.container" . | nindent 10 }}
        {{- end }}
      volumes:
        {{- include "qdrant.shepherd.volumes" . | nindent 8 }}
{{- end }}
