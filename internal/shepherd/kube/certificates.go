package kube

import (
	"context"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/certs"
)

// Certificates returns the report of each pod that exists or should exist, by the pod's name. The report is zero if
// the current pod has not written one.
func (c *Client) Certificates(ctx context.Context) (map[string]certs.Report, error) {
	set, err := c.StatefulSet(ctx)
	if err != nil {
		return nil, err
	}
	pods, err := c.Pods(ctx)
	if err != nil {
		return nil, err
	}
	reports := map[string]certs.Report{}
	for ordinal := range set.Replicas {
		reports[c.names.Pod(ordinal)] = certs.Report{}
	}
	for _, pod := range pods {
		claim, _, err := c.Claim(ctx, pod.Ordinal)
		if err != nil && !IsUnreadable(err) {
			return nil, err
		}
		reports[pod.Name] = certs.Report{}
		if claim.Certificates.Pod == pod.UID {
			reports[pod.Name] = claim.Certificates
		}
	}
	return reports, nil
}
