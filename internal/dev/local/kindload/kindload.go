// Package kindload copies images from the Docker engine onto the workers of a kind cluster. Unlike
// `kind load docker-image`, it also works for a pulled image in Docker's containerd image store.
package kindload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/kind/pkg/cluster"
	"sigs.k8s.io/kind/pkg/cluster/constants"
	"sigs.k8s.io/kind/pkg/cluster/nodes"
	"sigs.k8s.io/kind/pkg/cluster/nodeutils"
	kindexec "sigs.k8s.io/kind/pkg/exec"
)

// Loader copies images onto the workers of one cluster, each once.
type Loader struct {
	mu     sync.Mutex
	loaded []string
}

// Load copies the images onto the workers. It skips what they have already.
func (l *Loader) Load(ctx context.Context, provider *cluster.Provider, clusterName string, images ...string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	onto, err := workers(provider, clusterName)
	if err != nil {
		return fmt.Errorf("listing the nodes of kind cluster %s: %w", clusterName, err)
	}
	for _, image := range images {
		if slices.Contains(l.loaded, image) || allHave(ctx, onto, image) {
			continue
		}
		// docker save can lack layers in the containerd image store. The nodes pull such an image themselves.
		if err := load(ctx, onto, image); err != nil && !pullAll(ctx, onto, image) {
			return fmt.Errorf("loading image %s: %w", image, err)
		}
		l.loaded = append(l.loaded, image)
	}
	return nil
}

// allHave reports whether every node has the very image that the engine has under that name.
func allHave(ctx context.Context, all []nodes.Node, image string) bool {
	wanted, err := exec.CommandContext(ctx, "docker", "image", "inspect", "--format", "{{.Id}}", image).Output()
	if err != nil {
		return false
	}
	for _, node := range all {
		listing, err := kindexec.OutputLines(node.CommandContext(ctx, "ctr", "--namespace=k8s.io", "images", "list"))
		if err != nil || !namesSameImage(listing, image, strings.TrimSpace(string(wanted))) {
			return false
		}
	}
	return true
}

// namesSameImage reports whether a name and an id have the same digest in the listing of ctr.
func namesSameImage(listing []string, name, id string) bool {
	digests := map[string]string{}
	for _, line := range listing {
		if columns := strings.Fields(line); len(columns) > 2 {
			digests[columns[0]] = columns[2]
		}
	}
	return digests[name] != "" && digests[name] == digests[id]
}

// workers leaves out the control plane, which is tainted, unless it is the only node.
func workers(provider *cluster.Provider, clusterName string) ([]nodes.Node, error) {
	all, err := provider.ListInternalNodes(clusterName)
	if err != nil {
		return nil, err
	}
	selected, err := nodeutils.SelectNodesByRole(all, constants.WorkerNodeRoleValue)
	if len(selected) == 0 {
		return all, err
	}
	return selected, err
}

func load(ctx context.Context, onto []nodes.Node, name string) error {
	dir, err := os.MkdirTemp("", "qdrant-image-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	archive := filepath.Join(dir, "image.tar")
	if err := save(ctx, archive, name); err != nil {
		return err
	}
	if err := importAll(onto, archive); err == nil {
		return nil
	} else if saveErr := save(ctx, archive, "--platform", "linux/"+runtime.GOARCH, name); saveErr != nil {
		return err // an engine without --platform: the first error is the one that tells
	}
	// An engine with the containerd image store saves the index of all platforms and the layers of one, which the nodes
	// refuse to import; saved for one platform the archive is whole.
	return importAll(onto, archive)
}

// importAll reads the archive once for each node, all nodes at a time: the cost is disk, not processor.
func importAll(onto []nodes.Node, archive string) error {
	var group errgroup.Group
	for _, node := range onto {
		group.Go(func() error {
			file, err := os.Open(archive)
			if err != nil {
				return err
			}
			defer func() { _ = file.Close() }()
			if err := nodeutils.LoadImageArchive(node, file); err != nil {
				if run := kindexec.RunErrorForError(err); run != nil {
					return fmt.Errorf("importing on node %s: %w: %s", node, err, run.Output)
				}
				return fmt.Errorf("importing on node %s: %w", node, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// pullAll reports whether each node has pulled the image. It leaves out Docker's library, under which local builds are named.
func pullAll(ctx context.Context, all []nodes.Node, image string) bool {
	fails := func(node nodes.Node) bool {
		return node.CommandContext(ctx, "ctr", "--namespace=k8s.io", "images", "pull", image).Run() != nil
	}
	return !strings.HasPrefix(image, "docker.io/library/") && !slices.ContainsFunc(all, fails)
}

// save writes the archive itself, because Docker from a snap has another temporary directory.
func save(ctx context.Context, archive string, args ...string) error {
	file, err := os.Create(archive)
	if err != nil {
		return err
	}
	var complaint bytes.Buffer
	command := exec.CommandContext(ctx, "docker", append([]string{"save"}, args...)...)
	command.Stdout, command.Stderr = struct{ io.Writer }{file}, &complaint // a pipe: a snap may not inherit the file either
	if err := errors.Join(command.Run(), file.Close()); err != nil {
		return fmt.Errorf("docker save %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(complaint.Bytes()))
	}
	return nil
}
