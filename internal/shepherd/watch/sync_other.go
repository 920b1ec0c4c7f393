//go:build !linux && !windows

package watch

import "syscall"

// syncVolume syncs all file systems, because only Linux can sync a single one.
func syncVolume(string) error { return syscall.Sync() }
