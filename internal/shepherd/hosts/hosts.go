// Package hosts writes the file that the server's container has as /etc/hosts. The server resolves a peer's name for each new
// connection, so a line in that file makes connections to a lost peer fail at once.
//
// The file has a line for every pod, as a comment. A diversion changes one byte of it, so the file keeps its size, and a reader
// that meets a write sees whole lines.
package hosts

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// The files in the shared directory. The chart and its start script know these names.
const (
	// File is mounted into the server's container. A mount keeps its inode, so the file is only written in place.
	File = "hosts"
	// CleanFile is File without a diversion.
	CleanFile = "hosts.clean"
	// DeadlineFile exists while a name is diverted. After its time, in microseconds since 1970, the start script restores File.
	DeadlineFile = "hosts.deadline"
)

const (
	// RenewEvery is how often Divert must be called while a name is diverted.
	RenewEvery = time.Second
	life       = 3 * RenewEvery
	// nowhere is a multicast address, to which the kernel refuses TCP. A loopback address would lead the server to itself.
	nowhere = "224.0.0.0"
	heading = "\n# The sidecar shepherd-watch enables the line of a peer while that is lost.\n"
)

func line(first byte, name string) []byte {
	return fmt.Appendf(nil, "%c%s %s\n", first, nowhere, name)
}

// Prepare writes the files, with the content that the kubelet has given this container, and the names of the other pods.
func Prepare(shared string, kubelets []byte, names []string) error {
	content := append(bytes.Clone(kubelets), heading...)
	for _, name := range names {
		content = append(content, line('#', name)...)
	}
	if err := os.WriteFile(filepath.Join(shared, CleanFile), content, 0o644); err != nil {
		return fmt.Errorf("writing the server's hosts file: %w", err)
	}
	return Divert(shared, nil)
}

// Divert points exactly some names nowhere, for a few seconds.
func Divert(shared string, names []string) error {
	content, err := os.ReadFile(filepath.Join(shared, CleanFile))
	if err != nil {
		return fmt.Errorf("reading the server's hosts file, which shepherd start writes: %w", err)
	}
	for _, name := range names {
		content = bytes.Replace(content, line('#', name), line(' ', name), 1)
	}
	// In this order, no diversion is ever without a deadline.
	deadline := filepath.Join(shared, DeadlineFile)
	if len(names) > 0 {
		if err := writeDeadline(deadline); err != nil {
			return fmt.Errorf("renewing the diversion of lost peers: %w", err)
		}
	}
	if err := overwrite(filepath.Join(shared, File), content); err != nil {
		return fmt.Errorf("writing the server's hosts file: %w", err)
	}
	if len(names) > 0 {
		return nil
	}
	if err := os.Remove(deadline); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("ending the diversion of lost peers: %w", err)
	}
	return nil
}

func writeDeadline(path string) error {
	if err := os.WriteFile(path+".new", fmt.Appendln(nil, time.Now().Add(life).UnixMicro()), 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// overwrite never leaves the file empty. Its size changes only in a new sandbox, whose address may have another length.
func overwrite(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err == nil {
		err = file.Truncate(int64(len(content)))
	}
	return errors.Join(err, file.Close())
}
