# GKE. Use it on top of values-recommended.yaml, or last on top of values-prod.yaml and its other profiles:
#   helm install q charts/qdrant -f values/values-recommended.yaml -f values/values-gke.yaml
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-gke.yaml
# Three peers claim 900 GiB. Raise the region's quota SSD_TOTAL_GB first: a new project often has 500 or less.
storageClass:
  provisioner: pd.csi.storage.gke.io
  # Google encrypts every disk; disk-encryption-kms-key names a key of your own. The driver refuses the parameters of EBS.
  parameters:
    # Machine series without Persistent Disks, such as N4 and C4, need hyperdisk-balanced.
    type: pd-ssd
    iops: null
    encrypted: null
    csi.storage.k8s.io/fstype: xfs

loadBalancer:
  annotations:
    networking.gke.io/load-balancer-type: Internal

# A node upgrade gives a pod one hour. These waits fit into it with up to 12 pods. Autopilot gives ten minutes, and
# the preflight proposes its values.
terminationGracePeriodSeconds: 3600
rollout: {maxWait: 20m, permitFor: 3m}

# The profile chooses no store, because backups may go to another cloud. For Google Cloud Storage, add this to your
# values, with the identities of docs/operations/backup-stores.md:
#   backup:
#     store: {provider: gcs, bucket: BUCKET, cloudIdentity: true}
