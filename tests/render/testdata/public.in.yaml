# Reached from outside of the cluster in every way there is, with TLS everywhere.
auth: {existingSecret: qdrant-keys}
tls: {mode: strict, existingSecret: qdrant-tls}
service:
  ipFamilyPolicy: PreferDualStack
  grpcAppProtocol: kubernetes.io/h2c
loadBalancer:
  enabled: true
  class: example.org/lb
  sourceRanges: [192.0.2.0/24, "2001:db8::/32"]
ingress:
  enabled: true
  className: nginx
  hosts:
    - host: qdrant.example.org
  tls:
    - {secretName: ingress-tls, hosts: [qdrant.example.org]}
gateway:
  httpRoute: {enabled: true, parentRefs: [{name: public}], hostnames: [rest.example.org]}
  grpcRoute: {enabled: true, parentRefs: [{name: public}], hostnames: [grpc.example.org]}
networkPolicy:
  clients:
    - ipBlock: {cidr: 192.0.2.0/24}
metrics:
  serviceMonitor: {enabled: true}
