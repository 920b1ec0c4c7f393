//go:build unix

package start

import (
	"fmt"
	"io/fs"
	"syscall"
)

// Space returns how many bytes are free on a volume for others than root, and how many it has.
func Space(path string) (free, size uint64, err error) {
	var stat syscall.Statfs_t
	if err := syscall.Statfs(path, &stat); err != nil {
		return 0, 0, fmt.Errorf("measuring the free space on the volume: %w", err)
	}
	return stat.Bavail * uint64(stat.Bsize), stat.Blocks * uint64(stat.Bsize), nil
}

// allocated counts blocks and not lengths, because the server's files are sparse.
func allocated(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(stat.Blocks) * 512
	}
	return 0
}
