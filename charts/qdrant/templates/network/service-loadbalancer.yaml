{{- include "qdrant.values" . -}}
{{- if .Values.loadBalancer.enabled }}
# For clients outside the cluster. It requires an API key; see _validate.tpl.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" . "name" (printf "%s-lb" (include "qdrant.fullname" .)) "annotations" .Values.loadBalancer.annotations) | nindent 2 }}
spec:
  type: LoadBalancer
  {{- with .Values.loadBalancer.class }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with .Values.loadBalancer.sourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  externalTrafficPolicy: {{ .Values.loadBalancer.externalTrafficPolicy }}
  {{- include "qdrant.service.families" . | nindent 2 }}
  {{- if .Values.loadBalancer.sessionAffinity }}
  {{- include "qdrant.entrance.affinity" . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "qdrant.entrance.selectorLabels" . | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" . "proxy" $.Values.proxy.enabled) | nindent 4 }}
{{- end }}
