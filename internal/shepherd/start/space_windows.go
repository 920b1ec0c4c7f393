package start

import (
	"errors"
	"io/fs"
)

// Space fails: on Windows, shepherd is only an operator's command.
func Space(string) (free, size uint64, err error) { return 0, 0, errors.ErrUnsupported }

func allocated(info fs.FileInfo) uint64 { return uint64(info.Size()) }
