# 100,000,000 vectors of 768 dimensions. Their replicas take 268.2 GiB of memory and 1.3 TiB of disk, as calculated by
#   vector size --dimensions 768 --output values --points 100M
# Use it on top of values-prod.yaml, and never on top of values-recommended.yaml. It applies to new collections.
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-large.yaml
replicas: 9
autoscaling: {minReplicas: 9, maxReplicas: 18}

resources:
  requests: {memory: 48Gi}
  limits: {memory: 48Gi}

collection:
  replicationFactor: 3
  shardNumber: 36
  payloadMemory: cold
  vectorsMemory: cold
  # Run `vector tune --save` after the load: searches may need to rescore with the vectors on disk.
  quantization: {scalar: {type: int8, quantile: 0.99, always_ram: true}}

hnsw: {m: 16, efConstruct: 100, effort: medium}
# Large shards get large segments, because a search walks the graph of each. With steady writes after the load, raise
# the collection's indexing_threshold: see docs/operations/indexing.md.
# While a pod builds graphs, it takes up to 1.4 GiB more.
optimizers: {maxSegmentSizeKb: 2048000, indexingThresholdKb: 2000}

persistence:
  data: {size: 300Gi}
  snapshots: {size: 50Gi}
