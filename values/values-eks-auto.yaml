# EKS Auto Mode. Use it on top of values-recommended.yaml, or last on top of values-prod.yaml and its other profiles:
#   helm install q charts/qdrant -f values/values-recommended.yaml -f values/values-eks-auto.yaml
#   helm install q charts/qdrant -f values/values-prod.yaml -f values/values-eks-auto.yaml
# Its node pools give a pod 24 hours to stop, so the default waits fit.
storageClass:
  provisioner: ebs.csi.eks.amazonaws.com
  parameters:
    type: gp3
    iops: "3000"
    encrypted: "true"
    csi.storage.k8s.io/fstype: xfs

loadBalancer:
  class: eks.amazonaws.com/nlb
  annotations:
    # Auto Mode does not support this annotation, and takes the class instead.
    service.beta.kubernetes.io/aws-load-balancer-type: null
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
