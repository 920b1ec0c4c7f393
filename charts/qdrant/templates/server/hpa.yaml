{{- include "qdrant.values" . -}}
{{- with .Values.autoscaling }}
{{- if .enabled }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (include "qdrant.fullname" $)) | nindent 2 }}
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: StatefulSet
    name: {{ include "qdrant.fullname" $ | quote }}
  minReplicas: {{ int .minReplicas }}
  maxReplicas: {{ int .maxReplicas }}
  # Measure the server container only, because the other containers do not reflect its load.
  metrics:
    {{- range list (list "cpu" (include "qdrant.autoscaling.cpuTarget" $)) (list "memory" .targetMemoryUtilizationPercentage) }}
    {{- if last . }}
    - type: ContainerResource
      containerResource:
        name: {{ first . }}
        container: qdrant
        target:
          {{- $millicores := include "qdrant.millicores" ($.Values.resources.requests).cpu | int }}
          {{- if and (eq (first .) "cpu") $millicores }}
          {{- /* GKE Autopilot raises the request of a pod, which would put a percentage of it beyond the limit. */}}
          type: AverageValue
          averageValue: {{ div (mul $millicores (last . | int)) 100 | max 1 }}m
          {{- else }}
          type: Utilization
          averageUtilization: {{ last . | int }}
          {{- end }}
    {{- end }}
    {{- end }}
  behavior:
    {{- if $.Values.shepherd.enabled }}
    {{- toYaml .behavior | nindent 4 }}
    {{- else }}
    # Without shepherd, nothing drains a peer before it leaves, and its replicas would be lost.
    {{- merge (dict "scaleDown" (dict "selectPolicy" "Disabled")) (omit .behavior "scaleDown") | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
