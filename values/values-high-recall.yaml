# High recall: a dense graph, and vectors in memory, because every search compares many of them. Use it alone, or on top
# of another profile. The graph is that of values-prod.yaml.
#   helm install q charts/qdrant -f values/values-high-recall.yaml
# docs/benchmark/cluster.md says what it costs. It applies to new collections.
collection:
  vectorsMemory: cached

hnsw:
  m: 64
  # This is also the hnsw_ef of each search that does not set one.
  efConstruct: 1024
  # Segments of 30,000 points or more follow this instead of efConstruct.
  effort: xhigh
optimizers:
  # The threshold holds for each segment. 20,000 vectors x 768 dimensions x 4 bytes are 60,000 KiB, or 20,000 in each of
  # the 3 shards of values-prod.yaml with 1 segment. Less than half of that puts most of them into a graph.
  # After values-large.yaml, set 2000 again for its 36 shards.
  indexingThresholdKb: 9000
  defaultSegmentNumber: 1
