package catalog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/qdrant-shepherd/shepherd/internal/backup/store"
)

// The folders below v1/ and v2/.
const (
	data         = "data/"
	progress     = "progress/"
	manifests    = "manifests/"
	verified     = "verified/"
	fingerprints = "fingerprints/"
	accepted     = "accepted/"
	uses         = "uses/"
	damaged      = "damaged/"
)

func (c Catalog) folder(name string) string {
	if c.Incremental {
		return "v2/" + name
	}
	return "v1/" + name
}

func (c Catalog) file(folder string, id ID) string { return c.folder(folder) + string(id) + ".json" }

func (c Catalog) under(folder string, id ID) string { return c.folder(folder) + string(id) + "/" }

// WithIncremental returns the catalog for the backups of one format.
func (c Catalog) WithIncremental(incremental bool) Catalog {
	c.Incremental = incremental
	return c
}

// Owner returns the backup that has written an object, whose key is VERSION/FOLDER/ID/NAME.
func Owner(key string) ID {
	parts := strings.Split(key, "/")
	if len(parts) != 4 {
		return ""
	}
	return ID(parts[2])
}

// formats returns a catalog for each format that the prefix has. A policy need not allow v2/ while nobody asks for it.
func (c Catalog) formats(ctx context.Context) ([]Catalog, error) {
	v1, v2 := c.WithIncremental(false), c.WithIncremental(true)
	folders, err := c.Store.Folders(ctx, v2.folder(""))
	unwanted := errors.Is(err, store.ErrDenied) && !c.Incremental
	switch {
	case err != nil && !unwanted:
		return nil, v2.namePolicy(err)
	case len(folders) == 0:
		return []Catalog{v1}, nil
	default:
		return []Catalog{v1, v2}, nil
	}
}

// namePolicy adds the likely remedy to a refusal below v2/.
func (c Catalog) namePolicy(err error) error {
	if c.Incremental && errors.Is(err, store.ErrDenied) {
		return fmt.Errorf("%w: for incremental backups, a policy that names folders must cover v2/, as those in docs/operations/backup-policies do", err)
	}
	return err
}
