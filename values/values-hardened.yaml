# Hardened production, for new installations: TLS, a proxy as the only way in, an internal load balancer, volume snapshots,
# and a shipped audit log. Use it on top of values-prod.yaml:
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-hardened.yaml
# values-recommended.yaml includes it. docs/configuration.md says which parts an existing release can adopt.
# Requirements:
# - a CSI driver with snapshots, and a default VolumeSnapshotClass (volumeSnapshots)
# - a controller for load balancers; on AWS, the AWS Load Balancer Controller (loadBalancer)
collection:
  replicationFactor: 3
  writeConsistencyFactor: 2
  # An application that asks for fewer replicas inherits that write consistency factor.
  spareReplicas: true

# Clients find the CA in the ConfigMap q-qdrant-trust. Add the DNS name of the load balancer to tls.extraNames.
tls: {mode: strict, issuer: shepherd}

proxy:
  enabled: true
  only: true
  spreadSearches: true
  spreadRequests: true
  tls: {shareServerCertificate: true, requiredIfStrict: null}

loadBalancer:
  enabled: true
  # Affinity would tie a client to the proxy on a lost node.
  sessionAffinity: false
  # Narrow these to the networks of your clients. If they include the pod network, every pod reaches the proxy.
  sourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
  # Each cloud ignores the annotations of the others. Elsewhere, add the one that makes a load balancer internal.
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-type: external
    service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: instance
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    # AWS keeps an attribute that is merely removed.
    service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: stickiness.enabled=false
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-interval: "5"
    service.beta.kubernetes.io/aws-load-balancer-healthcheck-timeout: "4"
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal

volumeSnapshots:
  enabled: true
  schedule: 0 1 * * *
  retention: {within: 30d}

audit:
  rotation: hourly
  maxLogFiles: 168
  maxSize: 5Gi
  ship: {enabled: true}
  # Only the proxy reaches the servers, and it sets the header.
  trustForwardedHeaders: true
