# AKS. Use it on top of values-recommended.yaml, or last on top of values-prod.yaml and its other profiles:
#   helm install q charts/qdrant -f values/values-recommended.yaml -f values/values-aks.yaml
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-aks.yaml
storageClass:
  provisioner: disk.csi.azure.com
  # Azure encrypts every disk; diskEncryptionSetID names a key of your own. The driver refuses the parameters of EBS.
  parameters:
    # The size of the nodes must support premium storage.
    skuName: Premium_LRS
    type: null
    iops: null
    encrypted: null
    csi.storage.k8s.io/fstype: xfs

loadBalancer:
  annotations:
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"

# A node upgrade fails if a drain takes longer than the drain timeout of the node pool, 30 minutes by default. These waits
# fit into it with up to 12 pods. For large shards, raise that timeout and these values together.
terminationGracePeriodSeconds: 1680
rollout: {maxWait: 8m, permitFor: 90s}

# The profile chooses no store, because backups may go to another cloud. For Azure Blob Storage, add this to your
# values, with the identities of docs/operations/backup-stores.md:
#   backup:
#     store: {provider: azure, account: ACCOUNT, bucket: CONTAINER, cloudIdentity: true}
#     serviceAccountAnnotations: {azure.workload.identity/client-id: CLIENT_ID}   # also in prune, verify and restore
