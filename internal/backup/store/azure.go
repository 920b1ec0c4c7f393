package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
)

// azure is the API of Azure Blob Storage. A bucket is a container, an object a block blob, and a part a block.
type azure struct {
	container *container.Client
	clock     *clock
}

func newAzure(c Config, transport *clock) (*azure, error) {
	if c.Account == "" {
		return nil, errors.New("the storage account is missing: set --account (backup.store.account)")
	}
	if c.PartSize > blockblob.MaxStageBlockBytes {
		return nil, fmt.Errorf("parts of %d bytes are too large for Azure: set --part-size (backup.partSize) to at most 4000Mi", c.PartSize)
	}
	address := cmp.Or(c.Endpoint, "https://"+c.Account+".blob.core.windows.net")
	endpoint, err := url.Parse(address)
	isHTTP := err == nil && (endpoint.Scheme == "http" || endpoint.Scheme == "https")
	if !isHTTP || endpoint.RawQuery != "" {
		// Without the address, whose query may be a shared access signature.
		return nil, errors.New("the endpoint is not of the form https://HOST[:PORT][/ACCOUNT]: correct --endpoint or --account")
	}
	client, err := connectAzure(endpoint.JoinPath(c.Bucket).String(), c, transport)
	if err != nil {
		return nil, fmt.Errorf("using the storage account %s: %w", c.Account, err)
	}
	return &azure{container: client, clock: transport}, nil
}

func (a *azure) String() string { return a.container.URL() }

func (a *azure) open(ctx context.Context, key string, offset int64) (io.ReadCloser, error) {
	answer, err := a.container.NewBlobClient(key).DownloadStream(ctx, &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: offset}})
	return answer.Body, err
}

func (a *azure) put(ctx context.Context, key string, content []byte) error {
	options := &blockblob.UploadOptions{TransactionalValidation: blob.TransferValidationTypeMD5(digest(content))}
	_, err := a.container.NewBlockBlobClient(key).Upload(ctx, streaming.NopCloser(bytes.NewReader(content)), options)
	if bloberror.HasCode(err, immutableCodes...) && holds(ctx, a, key, content) {
		return nil
	}
	return err
}

// remove needs two requests for a current version: Azure deletes it only after a delete of the blob has made it a previous
// one. No lock of the version prevents the first request, which hides the blob.
func (a *azure) remove(ctx context.Context, key string, v version) error {
	if v.locked {
		return ErrLocked
	}
	client := a.container.NewBlobClient(key)
	if v.current {
		_, err := client.Delete(ctx, &blob.DeleteOptions{DeleteSnapshots: new(blob.DeleteSnapshotsOptionTypeInclude)})
		if err != nil && !bloberror.HasCode(err, bloberror.BlobNotFound) {
			return err
		}
	}
	if v.id == "" {
		return nil
	}
	client, err := client.WithVersionID(v.id)
	if err != nil {
		return err
	}
	_, err = client.Delete(ctx, nil)
	return err
}

// lockedUntil knows the policies of versions. The period of a container's policy is only in Azure's management API.
func (a *azure) lockedUntil(ctx context.Context, key string) (time.Time, error) {
	properties, err := a.container.NewBlobClient(key).GetProperties(ctx, nil)
	return orZero(properties.ImmutabilityPolicyExpiresOn), err
}

// begin makes no request. The id keeps the blocks of two uploads of one key apart.
func (*azure) begin(context.Context, string) (string, error) { return rand.Text(), nil }

func (a *azure) putPart(ctx context.Context, m multipart, number int, content []byte) (string, error) {
	// The ids of a blob's blocks must have one length.
	id := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%.24s-%05d", m.id, number))
	options := &blockblob.StageBlockOptions{TransactionalValidation: blob.TransferValidationTypeMD5(digest(content))}
	_, err := a.container.NewBlockBlobClient(m.key).StageBlock(ctx, id, streaming.NopCloser(bytes.NewReader(content)), options)
	return id, err
}

func (a *azure) complete(ctx context.Context, m multipart, parts []part) error {
	var ids []string
	for _, p := range parts {
		ids = append(ids, p.tag)
	}
	_, err := a.container.NewBlockBlobClient(m.key).CommitBlockList(ctx, ids, nil)
	if bloberror.HasCode(err, immutableCodes...) { // an older immutable blob would have refused the blocks
		return nil
	}
	return err
}

// abort deletes the blob, because Azure has no request for its uncommitted blocks alone. So it spares one with content.
func (a *azure) abort(ctx context.Context, m multipart) error {
	uploads, err := a.unfinished(ctx, m.key)
	if err != nil {
		return err
	}
	if !slices.Contains(uploads, multipart{key: m.key}) {
		return nil
	}
	_, err = a.container.NewBlobClient(m.key).Delete(ctx, nil)
	if err != nil && !bloberror.HasCode(err, bloberror.BlobNotFound) {
		return fmt.Errorf("%w; Azure discards their blocks after a week", shorten(err))
	}
	return nil
}
