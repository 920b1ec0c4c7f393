# Two applications with their collections, aliases, tokens and retention (docs/applications.md). Use it after
# values-prod.yaml, with compose/compose.applications.yaml, or with `shepherd apply -f`. On kind:
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-kind.yaml -f values/values-applications.yaml
collections:
  products_v1:
    config:
      vectors: {size: 384, distance: Cosine}
    indexes: {brand: keyword}
  chats:
    config:
      vectors: {size: 384, distance: Cosine}
    indexes: {user: keyword, created: datetime}
    retention: {field: created, keep: 90d}

aliases:
  products: {collection: products_v1, movable: true}

auth:
  tokens:
    shop:
      collections: {products: write}
    support:
      collections: {chats: write, products: read}

audit:
  enabled: true
  rotation: hourly
  maxLogFiles: 168
  ship: {enabled: true}
  maxSize: 2Gi

slo:
  collections:
    products: {availability: 99.9, latency: {under: 10ms, percent: 95}, recall: 0.95}
