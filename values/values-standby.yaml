# One of two regions, of which one follows the other. Both releases use this file, on top of values-prod.yaml:
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-standby.yaml
# The primary adds --set standby.role=primary. docs/operations/standby.md has all steps.
standby:
  role: standby
  # The other region's proxy, and its CA.
  source: https://qdrant.other-region.example:6333
  caConfigMap: other-region-ca

# Add the DNS name by which the other region reaches this one to tls.extraNames.
tls: {mode: strict, issuer: shepherd}

proxy:
  enabled: true
  only: true
  tls: {shareServerCertificate: true}
