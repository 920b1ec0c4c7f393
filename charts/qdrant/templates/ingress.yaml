{{- include "qdrant.values" . -}}
{{- range $port := list "http" "grpc" }}
{{- $grpc := eq $port "grpc" }}
{{- with $grpc | ternary $.Values.ingress.grpc $.Values.ingress }}
{{- if .enabled }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" (print (include "qdrant.fullname" $) ($grpc | ternary "-grpc" "")) "annotations" .annotations) | nindent 2 }}
spec:
  {{- with .className | default $.Values.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  {{- with .tls }}
  tls:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  rules:
    {{- range .hosts }}
    - host: {{ .host | quote }}
      http:
        paths:
          {{- range .paths | default (list dict) }}
          - path: {{ .path | default "/" | quote }}
            pathType: {{ .pathType | default "Prefix" }}
            backend:
              service:
                name: {{ .serviceName | default (include "qdrant.entrance.name" $) | quote }}
                port:
                  name: {{ .port | default $port | quote }}
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
