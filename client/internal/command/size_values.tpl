# {{ .Points }} vectors of {{ .Collection.Dimensions }} dimensions. Their replicas take {{ .Memory }} of memory and {{ .Disk }} of disk, as calculated by
#   vector size {{ .Flags }}
# Use it on top of values-prod.yaml. It applies to new collections.
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-large.yaml
replicas: {{ .Plan.Peers }}
autoscaling: {{ if lt .Plan.Peers 3 }}{enabled: false}{{ else }}{minReplicas: {{ .Plan.Peers }}, maxReplicas: {{ .MaxPeers }}}{{ end }}

resources:
  requests: {memory: {{ .Plan.PeerMemory }}Gi}
  limits: {memory: {{ .Plan.PeerMemory }}Gi}

collection:
  replicationFactor: {{ .Collection.Copies }}
  shardNumber: {{ .Plan.Shards }}
  payloadMemory: cold
{{- if eq .Plan.Quantization "none" }}
  vectorsMemory: cached
{{- else }}
  vectorsMemory: cold
  # Run `vector tune --save` after the load: searches may need to rescore with the vectors on disk.
  {{- if eq .Plan.Quantization "int8" }}
  quantization: {scalar: {type: int8, quantile: 0.99, always_ram: true}}
  {{- else if eq .Plan.Quantization "turbo" }}
  quantization: {turbo: {bits: bits4, always_ram: true}}
  {{- else }}
  quantization: {binary: {always_ram: true}}
  {{- end }}
{{- end }}

hnsw: {m: {{ .Collection.M }}, efConstruct: 100}

persistence:
  data: {size: {{ .Plan.PeerDisk }}Gi}
  snapshots: {size: {{ .Plan.PeerSnapshots }}Gi}
