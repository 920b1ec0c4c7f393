package chart

import (
	"strings"
)

// ExcludedByArgo are the kinds that Argo CD 3 does not apply by default: resource.exclusions in its ConfigMap argocd-cm.
var ExcludedByArgo = strings.Fields(`Endpoints EndpointSlice APIService Lease SelfSubjectReview TokenReview LocalSubjectAccessReview
	SelfSubjectAccessReview SelfSubjectRulesReview SubjectAccessReview CertificateSigningRequest CertificateRequest CiliumIdentity
	CiliumEndpoint CiliumEndpointSlice PolicyReport ClusterPolicyReport EphemeralReport ClusterEphemeralReport AdmissionReport
	ClusterAdmissionReport BackgroundScanReport ClusterBackgroundScanReport UpdateRequest`)
