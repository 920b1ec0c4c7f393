package store

import (
	"context"
	"encoding/base64"
	"errors"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
)

var errNoListing = errors.New("the answer is no list of blobs: check the endpoint, and what stands in front of the store")

func (a *azure) list(ctx context.Context, prefix string, kind listing) ([]Object, error) {
	switch kind {
	case oneLevel:
		return a.folders(ctx, prefix)
	case allVersions:
		// With the locks, because who deletes may have no right to read the properties of a blob.
		return a.blobs(ctx, prefix, container.ListBlobsInclude{Versions: true, ImmutabilityPolicy: true, LegalHold: true})
	default:
		return a.blobs(ctx, prefix, container.ListBlobsInclude{})
	}
}

func (a *azure) blobs(ctx context.Context, prefix string, include container.ListBlobsInclude) ([]Object, error) {
	var objects []Object
	pages := a.container.NewListBlobsFlatPager(&container.ListBlobsFlatOptions{Prefix: &prefix, Include: include})
	for pages.More() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		if page.Segment == nil {
			return nil, errNoListing
		}
		for _, item := range page.Segment.BlobItems {
			objects = append(objects, objectOfBlob(item, a.clock.now()))
		}
	}
	return objects, nil
}

func objectOfBlob(item *container.BlobItem, now time.Time) Object {
	properties := orZero(item.Properties)
	id := orZero(item.VersionID)
	retained := orZero(properties.ImmutabilityPolicyExpiresOn).After(now)
	access := Ready
	if orZero(properties.AccessTier) == container.AccessTierArchive { // also while it is rehydrated
		access = Archived
	}
	return Object{
		Key:      orZero(item.Name),
		Access:   access,
		Size:     orZero(properties.ContentLength),
		checksum: base64.StdEncoding.EncodeToString(properties.ContentMD5),
		version:  version{id: id, current: id == "" || orZero(item.IsCurrentVersion), locked: retained || orZero(properties.LegalHold)},
	}
}

func (a *azure) folders(ctx context.Context, prefix string) ([]Object, error) {
	var folders []Object
	pages := a.container.NewListBlobsHierarchyPager("/", &container.ListBlobsHierarchyOptions{Prefix: &prefix})
	for pages.More() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		if page.Segment == nil {
			return nil, errNoListing
		}
		for _, folder := range page.Segment.BlobPrefixes {
			folders = append(folders, Object{Key: orZero(folder.Name)})
		}
	}
	return folders, nil
}

// unfinished returns the blobs that have only uncommitted blocks. It lists the committed ones last, so that a blob which is
// committed meanwhile is not among them.
func (a *azure) unfinished(ctx context.Context, prefix string) ([]multipart, error) {
	all, err := a.blobs(ctx, prefix, container.ListBlobsInclude{UncommittedBlobs: true})
	if err != nil {
		return nil, err
	}
	live, err := a.list(ctx, prefix, liveObjects)
	if err != nil {
		return nil, err
	}
	committed := map[string]bool{}
	for _, object := range live {
		committed[object.Key] = true
	}
	var uploads []multipart
	for _, object := range all {
		if object.Size == 0 && !committed[object.Key] {
			uploads = append(uploads, multipart{key: object.Key})
		}
	}
	return uploads, nil
}
