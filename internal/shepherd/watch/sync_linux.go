package watch

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// syncVolume writes all changes of the file system of a directory to its device, also those of other containers.
func syncVolume(directory string) error {
	file, err := os.Open(directory)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(file.Fd())), file.Close())
}
