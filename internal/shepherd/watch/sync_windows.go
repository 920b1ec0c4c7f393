package watch

import (
	"errors"
)

func syncVolume(string) error { return errors.ErrUnsupported }
