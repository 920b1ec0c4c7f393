package expiry

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/client/payloadpath"
)

const recordVersion = 1

// Erasure is one line of a record: the points to delete, again after each restore.
type Erasure struct {
	Version int       `json:"version"`
	Time    time.Time `json:"time"`
	// Where has the payload fields that must all match.
	Where       map[string]string `json:"where"`
	Collections []string          `json:"collections"`
	// Related has the aliases of these collections at that time, and the other collections that were covered. The records
	// of earlier releases lack it, and those releases ignore it.
	Related []string `json:"related,omitempty"`
}

// NewErasure parses conditions of the form FIELD=VALUE.
func NewErasure(where, collections []string, now time.Time) (Erasure, error) {
	e := Erasure{Version: recordVersion, Time: now.UTC().Truncate(time.Second), Where: map[string]string{}, Collections: collections}
	for _, condition := range where {
		field, value, _ := strings.Cut(condition, "=")
		if field != strings.TrimSpace(field) || value != strings.TrimSpace(value) {
			return e, fmt.Errorf("the condition %q has spaces around a part; write FIELD=VALUE", condition)
		}
		if _, twice := e.Where[field]; twice {
			return e, fmt.Errorf("field %s is named twice; erase one subject at a time", field)
		}
		e.Where[field] = value
	}
	return e, e.validate()
}

func (e Erasure) validate() error {
	for field, value := range e.Where {
		if field == "" || value == "" {
			return fmt.Errorf("the condition %q is incomplete; write FIELD=VALUE", field+"="+value)
		}
		if !payloadpath.Valid(field) {
			return fmt.Errorf("%s is no field; write a path such as user, metadata.user or members[].id", field)
		}
	}
	switch {
	case e.Version != recordVersion:
		return fmt.Errorf("it has version %d; use the shepherd that wrote it", e.Version)
	case len(e.Where) == 0:
		return errors.New("without a condition, every point would be deleted; name the subject with --where FIELD=VALUE")
	case len(e.Collections) == 0 || slices.Contains(e.Collections, ""):
		return errors.New("a collection is missing; name each with --collection")
	}
	return nil
}

// ParseRecord reads all erasures of a record, so that a damaged one is refused before anything is deleted.
func ParseRecord(text []byte) ([]Erasure, error) {
	// Some editors and shells begin a file with a byte order mark.
	lines := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff"))))
	var list []Erasure
	for {
		e, err := readErasure(lines)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("entry %d of the record, which must be JSON in UTF-8: %w", len(list)+1, err)
		}
		list = append(list, e)
	}
	if len(list) == 0 {
		return nil, errors.New("the record is empty; kubectl exec passes standard input only with -i")
	}
	return list, nil
}

func readErasure(lines *json.Decoder) (Erasure, error) {
	var e Erasure
	if err := lines.Decode(&e); err != nil {
		return e, err
	}
	return e, e.validate()
}
