// Package download fetches an official release of the Qdrant server into a cache. It unpacks an archive only after it
// has matched the digest that GitHub publishes for it.
package download

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// GitHub is the API of Qdrant's releases.
const GitHub = "https://api.github.com/repos/qdrant/qdrant/releases"

// idleTimeout ends a download that receives nothing. A slow one may take as long as it needs.
const idleTimeout = 20 * time.Second

// ErrUnavailable is the error of a download that could not begin, as opposed to one that broke off or is corrupt.
var ErrUnavailable = errors.New("cannot download Qdrant")

// targets are the builds of a release by platform. Those for musl are static, so they run on every distribution.
var targets = map[string]string{
	"linux/amd64":  "x86_64-unknown-linux-musl",
	"linux/arm64":  "aarch64-unknown-linux-musl",
	"darwin/amd64": "x86_64-apple-darwin",
	"darwin/arm64": "aarch64-apple-darwin",
}

// Release is one build of the server.
type Release struct {
	API      string // GitHub, or a mirror of that API
	Version  string // such as 1.19.0
	Platform string // such as linux/amd64
	Client   *http.Client
}

// asset is a file of a release, as GitHub's API describes it.
type asset struct {
	Name   string `json:"name"`
	URL    string `json:"browser_download_url"`
	Size   int64  `json:"size"`
	Digest string `json:"digest"`
}

// Server returns the path of the server below cache. Unless it is there, it downloads it and reports the progress in bytes.
func (r Release) Server(ctx context.Context, cache string, progress func(done, total int64)) (string, error) {
	target, found := targets[r.Platform]
	if !found {
		return "", fmt.Errorf("%w: there is no build for %s", ErrUnavailable, r.Platform)
	}
	server := filepath.Join(cache, "v"+r.Version+"-"+target, "qdrant")
	if _, err := os.Stat(server); err == nil {
		return server, nil
	}
	archive, err := r.fetch(ctx, "qdrant-"+target+".tar.gz", progress)
	if err != nil {
		return "", err
	}
	if err := unpack(archive, server); err != nil {
		return "", fmt.Errorf("unpacking Qdrant to %s: %w", server, err)
	}
	return server, nil
}

// fetch returns the verified content of an asset, some tens of megabytes.
func (r Release) fetch(ctx context.Context, name string, progress func(done, total int64)) ([]byte, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idle := time.AfterFunc(idleTimeout, func() { cancel(fmt.Errorf("no answer for %s", idleTimeout)) })
	defer idle.Stop()

	file, err := r.find(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	body, err := r.get(ctx, file.URL)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	defer func() { _ = body.Close() }()
	var content bytes.Buffer
	for done := int64(0); done < file.Size; {
		idle.Reset(idleTimeout)
		n, err := io.CopyN(&content, body, min(32<<10, file.Size-done))
		done += n
		if err != nil {
			return nil, fmt.Errorf("downloading %s: after %d of %d bytes: %w", file.URL, done, file.Size, err)
		}
		progress(done, file.Size)
	}
	if digest := fmt.Sprintf("sha256:%x", sha256.Sum256(content.Bytes())); digest != file.Digest {
		return nil, fmt.Errorf("verifying %s: its digest is %s, but the release states %s", file.URL, digest, file.Digest)
	}
	return content.Bytes(), nil
}

// find returns an asset of the release that has a digest.
func (r Release) find(ctx context.Context, name string) (asset, error) {
	body, err := r.get(ctx, strings.TrimSuffix(r.API, "/")+"/tags/v"+r.Version)
	if err != nil {
		return asset{}, err
	}
	defer func() { _ = body.Close() }()
	var release struct {
		Assets []asset `json:"assets"`
	}
	if err := json.NewDecoder(body).Decode(&release); err != nil {
		return asset{}, fmt.Errorf("reading release v%s: %w", r.Version, err)
	}
	for _, file := range release.Assets {
		if file.Name == name && strings.HasPrefix(file.Digest, "sha256:") {
			return file, nil
		}
	}
	return asset{}, fmt.Errorf("release v%s has no %s with a SHA-256 digest", r.Version, name)
}

func (r Release) get(ctx context.Context, url string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := r.Client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		_ = response.Body.Close()
		return nil, fmt.Errorf("%s answers %s", url, response.Status)
	}
	return response.Body, nil
}

// unpack writes the file qdrant of an archive to server.
func unpack(archive []byte, server string) error {
	plain, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return err
	}
	files := tar.NewReader(plain)
	for {
		header, err := files.Next()
		if err != nil {
			return fmt.Errorf("looking for the file qdrant in the archive: %w", err)
		}
		if header.Typeflag == tar.TypeReg && path.Base(header.Name) == "qdrant" {
			return install(files, server)
		}
	}
}

// install is atomic, because a later or concurrent run takes any file of that name for the whole server.
func install(content io.Reader, server string) error {
	if err := os.MkdirAll(filepath.Dir(server), 0o755); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(server), "partial-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	_, err = io.Copy(file, content)
	if err := errors.Join(err, file.Chmod(0o755), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), server)
}
