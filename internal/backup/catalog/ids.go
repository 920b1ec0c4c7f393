package catalog

import (
	"bufio"
	"encoding/json"
	"io"

	"github.com/qdrant-shepherd/shepherd/internal/backup/archive"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// IDList is the extension of a list of ids, with the version of its format: one id as JSON on each line, in the order of a
// scroll.
const IDList = ".ids1"

// WriteIDs appends to a list of ids.
func WriteIDs(to io.Writer, ids []clusterapi.PointID) error {
	buffered := bufio.NewWriter(to)
	lines := json.NewEncoder(buffered)
	for _, id := range ids {
		if err := lines.Encode(id); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

// IDReader looks ids up in a list, without keeping it in memory.
type IDReader struct {
	lines *json.Decoder
	last  *clusterapi.PointID
}

// NewIDReader returns a reader of a list.
func NewIDReader(list io.Reader) *IDReader { return &IDReader{lines: json.NewDecoder(list)} }

// Unlisted returns those of the ids that the list lacks. The caller asks in the order of the list.
func (r *IDReader) Unlisted(ids []clusterapi.PointID) (unlisted []clusterapi.PointID, _ error) {
	for _, id := range ids {
		has, err := r.has(id)
		if err != nil {
			return nil, err
		}
		if !has {
			unlisted = append(unlisted, id)
		}
	}
	return unlisted, nil
}

func (r *IDReader) has(id clusterapi.PointID) (bool, error) {
	for r.last == nil || r.last.Compare(id) < 0 {
		var next clusterapi.PointID
		switch err := r.lines.Decode(&next); {
		case err == io.EOF: //nolint:errorlint // a wrapped EOF is a broken connection
			return false, nil
		case err != nil:
			return false, err
		case r.last != nil && next.Compare(*r.last) <= 0:
			return false, archive.Damaged("its list of ids is not in order at %s", next)
		}
		r.last = &next
	}
	return *r.last == id, nil
}
