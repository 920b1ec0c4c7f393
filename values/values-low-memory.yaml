# Low memory: the vectors stay on disk, and searches use 8-bit copies of them in memory. Use it alone, or on top of
# another profile:
#   helm install q charts/qdrant -f values/values-low-memory.yaml
# docs/benchmark/cluster.md says what it costs. It applies to new collections.
collection:
  vectorsMemory: cold
  payloadMemory: cold
  # A quarter of the size of the vectors, at a lower recall. Run `vector tune COLLECTION --save` after the load, or search with
  # `"params": {"quantization": {"rescore": true}}`. Rescoring reads the best matches from the disk, which should be an SSD.
  quantization: {scalar: {type: int8, quantile: 0.99, always_ram: true}}

hnsw:
  # The graph needs about 8 x m bytes for each vector.
  m: 16
  efConstruct: 100
  # Segments of 30,000 points or more follow this instead of efConstruct.
  effort: medium
optimizers:
  # The threshold holds for each segment. 20,000 vectors x 768 dimensions x 4 bytes are 60,000 KiB, or 20,000 in each of
  # the 3 shards of values-prod.yaml with 1 segment. Less than half of that puts most of them into a graph.
  # After values-large.yaml, set 2000 again for its 36 shards.
  indexingThresholdKb: 9000
  defaultSegmentNumber: 1
