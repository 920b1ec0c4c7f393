{{- include "qdrant.values" . -}}
{{- range $port := list "http" "grpc" }}
{{- $grpc := eq $port "grpc" }}
{{- with $grpc | ternary $.Values.ingress.grpc $.Values.ingress }}
{{- if .enabled }}
{{- $service := include "qdrant.entrance.name" $ }}
{{- with .serviceAnnotations }}
{{- $service = print (include "qdrant.fullname" $) ($grpc | ternary "-grpc" "-rest") }}
---
# Some controllers read the protocol of all ports from the annotations of the Service.
apiVersion: v1
kind: Service
metadata:
  {{- include "qdrant.metadata" (dict "root" $ "name" $service "annotations" .) | nindent 2 }}
spec:
  {{- include "qdrant.service.families" $ | nindent 2 }}
  {{- include "qdrant.entrance.affinity" $ | nindent 2 }}
  selector:
    {{- include "qdrant.entrance.selectorLabels" $ | nindent 4 }}
  ports:
    {{- include "qdrant.service.clientPorts" (dict "root" $ "proxy" $.Values.proxy.enabled) | nindent 4 }}
{{- end }}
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
                name: {{ .serviceName | default $service | quote }}
                port:
                  {{- /* servicePort is the official chart's name for it. */}}
                  {{- $given := .port | default .servicePort | default $port | toString }}
                  {{- if not (regexMatch "^[0-9]+$" $given) }}
                  name: {{ $given | quote }}
                  {{- else if .serviceName }}
                  number: {{ $given }}
                  {{- else }}
                  name: {{ get (dict "6333" "http" "6334" "grpc") $given | default $port | quote }}
                  {{- end }}
          {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
