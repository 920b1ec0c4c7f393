package store

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7"
)

// amazon is Amazon's global endpoint, from which requests go on to the region of the bucket.
const amazon = "s3.amazonaws.com"

// client calls the store in one region.
type client struct {
	*minio.Core
	region string
}

// firstRegion returns the region of the first request. The global endpoint does not serve regions from after March 2019.
func (c Config) firstRegion() string {
	if c.Region != "" || c.Endpoint != "" || c.Credentials.Env == nil {
		return c.Region
	}
	return cmp.Or(c.Credentials.Env("AWS_REGION"), c.Credentials.Env("AWS_DEFAULT_REGION"))
}

// followRegion switches to the region that Amazon names in an error, unless the user has set one. AWS_REGION is that of the
// pod, and backups are often in another.
func (s *s3) followRegion(used *client, err error) bool {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	mayFollow := s.config.Endpoint == "" && s.config.Region == ""
	elsewhere := answer.Region != "" && answer.Region != used.region
	return mayFollow && elsewhere && s.connect(answer.Region) == nil
}

// connect creates the client for a region.
func (s *s3) connect(region string) error {
	c := s.config
	endpoint, err := url.Parse(cmp.Or(c.Endpoint, "https://"+amazon))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || strings.Trim(endpoint.Path, "/") != "" {
		return fmt.Errorf("the endpoint %q is not of the form https://HOST[:PORT]", c.Endpoint)
	}
	options := &minio.Options{Creds: s.credentials, Secure: endpoint.Scheme == "https", Region: region, Transport: s.transport, MaxRetries: 1}
	switch {
	case c.PathStyle && c.VirtualHostedStyle:
		return errors.New("set --path-style or --virtual-hosted-style, not both")
	case c.PathStyle:
		options.BucketLookup = minio.BucketLookupPath
	case c.VirtualHostedStyle:
		options.BucketLookup = minio.BucketLookupDNS
	}
	core, err := minio.NewCore(endpoint.Host, options)
	if err != nil {
		return fmt.Errorf("using the endpoint %s: %w", endpoint, err)
	}
	dualStack := c.Endpoint == "" && !c.IPv4Only || strings.Contains(endpoint.Host, ".dualstack.")
	core.SetS3EnableDualstack(dualStack)
	// minio-go replaces an Amazon host from its table of regions, and an unknown one with that of us-east-1. Only the host for
	// acceleration is taken as it is. It does not work for buckets with dots, or for directory buckets.
	if !strings.Contains(c.Bucket, ".") && !strings.HasSuffix(c.Bucket, "--x-s3") {
		core.SetS3TransferAccelerate(exactHost(endpoint.Host, region, dualStack))
	}
	s.client.Store(&client{core, region})
	return nil
}

var commercialRegion = regexp.MustCompile(`^[a-z]{2}-[a-z]+-[0-9]+$`)

// exactHost returns the host for the requests to Amazon, or "" to leave it to minio-go.
func exactHost(host, region string, dualStack bool) string {
	switch {
	case host != amazon:
		return host
	case !commercialRegion.MatchString(region) || strings.HasPrefix(region, "cn-"):
		return ""
	case dualStack:
		return "s3.dualstack." + region + ".amazonaws.com"
	default:
		return "s3." + region + ".amazonaws.com"
	}
}
