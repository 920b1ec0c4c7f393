{{- include "qdrant.values" . -}}
{{- if include "qdrant.shepherd.imageMissing" . }}
# The values name no image of shepherd, so do not apply these objects. Argo CD runs this hook first, and stops when it fails.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (print (include "qdrant.fullname" .) "-no-image") "annotations" (dict
    "helm.sh/hook" "pre-install,pre-upgrade"
    "helm.sh/hook-weight" "-100"
    "helm.sh/hook-delete-policy" "before-hook-creation")) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 300
  # No later sync has this hook, so none would delete it.
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "qdrant.helper.metadata" (dict "root" . "labels" (dict "app" (print (include "qdrant.name" .) "-no-image"))) | nindent 6 }}
    spec:
      {{- include "qdrant.helper.podOptions" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: refuse
          image: {{ include "qdrant.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - /bin/bash
            - -c
            - |-
              echo "shepherd.image.repository is not set: set it, or install the chart that make publish pushes"
              exit 1
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- include "qdrant.resources" .Values.shepherd.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
{{- end }}
