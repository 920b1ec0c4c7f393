package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// google is Google Cloud Storage with an access token. Contents go through its XML API, which is that of S3 and takes parts
// in parallel. Versions and retention differ from S3 there, so listings, deletes and locks use its JSON API.
type google struct {
	*s3
	// objects is the URL of the bucket's objects in the JSON API.
	objects string
}

func newGoogle(c Config, transport *clock) (*google, error) {
	if c.Credentials.Directory != "" {
		return nil, errors.New("--provider=gcs takes no key: remove --credentials, or use an HMAC key with --provider=s3")
	}
	endpoint := strings.TrimRight(cmp.Or(c.Endpoint, "https://storage.googleapis.com"), "/")
	if !strings.HasPrefix(endpoint, "https:") {
		return nil, errors.New("a workload identity needs TLS: set an endpoint with https")
	}
	unsigned := credentials.NewStatic("", "", "", credentials.SignatureAnonymous)
	// With a region, minio-go does not ask for it, which would need another permission.
	config := Config{Endpoint: endpoint, Region: "auto", Bucket: c.Bucket, PathStyle: true}
	xmlAPI, err := newS3(config, unsigned, newGoogleIdentity(c.Credentials, transport))
	if err != nil {
		return nil, err
	}
	return &google{s3: xmlAPI, objects: endpoint + "/storage/v1/b/" + url.PathEscape(c.Bucket) + "/o"}, nil
}

func (g *google) String() string { return "gs://" + g.config.Bucket }

func (g *google) lasting(err error) error {
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	if answer.StatusCode == http.StatusUnauthorized {
		return fmt.Errorf("%w (%w)", err, ErrDenied)
	}
	return g.s3.lasting(err)
}

// put expects a refusal, because Google replaces an object only for who may delete it.
func (g *google) put(ctx context.Context, key string, content []byte) error {
	err := g.s3.put(ctx, key, content)
	answer, _ := errors.AsType[minio.ErrorResponse](err)
	if answer.StatusCode == http.StatusForbidden && holds(ctx, g, key, content) {
		return nil
	}
	return err
}

// googleObject is an object in the JSON API.
type googleObject struct {
	Name, Generation, MD5Hash string
	Size                      int64 `json:",string"`
	// RetentionExpirationTime follows from the policy of the bucket, and Retention is the object's own.
	RetentionExpirationTime time.Time
	Retention               struct{ RetainUntilTime time.Time }
}

func (g *google) list(ctx context.Context, prefix string, kind listing) ([]Object, error) {
	query := url.Values{"prefix": {prefix}, "fields": {"nextPageToken,prefixes,items(name,generation,md5Hash,size)"}}
	switch kind {
	case oneLevel:
		query.Set("delimiter", "/")
	case allVersions:
		query.Set("versions", "true")
	}
	var objects []Object
	for {
		var page struct {
			NextPageToken string
			Prefixes      []string
			Items         []googleObject
		}
		if err := g.request(ctx, http.MethodGet, "", query, &page); err != nil {
			return nil, err
		}
		for _, item := range page.Items {
			objects = append(objects, Object{Key: item.Name, Size: item.Size, checksum: item.MD5Hash, version: version{id: item.Generation}})
		}
		for _, folder := range page.Prefixes {
			objects = append(objects, Object{Key: folder})
		}
		if page.NextPageToken == "" {
			return objects, nil
		}
		query.Set("pageToken", page.NextPageToken)
	}
}

func (g *google) remove(ctx context.Context, key string, v version) error {
	return g.request(ctx, http.MethodDelete, key, url.Values{"generation": {v.id}}, nil)
}

func (g *google) lockedUntil(ctx context.Context, key string) (time.Time, error) {
	var object googleObject
	if err := g.request(ctx, http.MethodGet, key, nil, &object); err != nil {
		return time.Time{}, err
	}
	if own := object.Retention.RetainUntilTime; own.After(object.RetentionExpirationTime) {
		return own, nil
	}
	return object.RetentionExpirationTime, nil
}

// request calls the JSON API for an object, or without a key for all of them. into may be nil.
func (g *google) request(ctx context.Context, method, key string, query url.Values, into any) error {
	address := g.objects
	if key != "" {
		address += "/" + url.PathEscape(key)
	}
	request, err := http.NewRequestWithContext(ctx, method, address, nil)
	if err != nil {
		return err
	}
	request.URL.RawQuery = query.Encode()
	response, err := g.transport.RoundTrip(request) // a client would follow redirects, with the token
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	switch {
	case response.StatusCode == http.StatusNotFound && key != "":
		return minio.ErrorResponse{StatusCode: response.StatusCode, Code: "NoSuchKey"}
	case response.StatusCode/100 != 2:
		return googleError(response)
	case into == nil:
		return nil
	}
	return json.NewDecoder(response.Body).Decode(into)
}

// googleError returns an error of the JSON API in the form of the XML API, so that one function judges both.
func googleError(response *http.Response) error {
	var body struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	_ = json.NewDecoder(response.Body).Decode(&body) // a gateway's error has only its status
	for _, detail := range body.Error.Errors {
		if detail.Reason == "retentionPolicyNotMet" || detail.Reason == "objectUnderActiveHold" {
			return ErrLocked
		}
	}
	if strings.Contains(body.Error.Message, " hold and cannot be deleted") { // its reason can be a plain "forbidden"
		return ErrLocked
	}
	return minio.ErrorResponse{StatusCode: response.StatusCode, Message: cmp.Or(body.Error.Message, response.Status)}
}
