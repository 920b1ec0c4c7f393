package audit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/logfield"
)

// Shipper prints each line of the log at least once, and bounds the log's size.
type Shipper struct {
	Directory, Pod string
	// Out is nil if the log is only bounded.
	Out io.Writer
	// Reads says whether allowed reads are shipped too.
	Reads bool
	// MaxSize is the size above which the oldest shipped files are deleted; 0 means none.
	MaxSize int64
	Log     *slog.Logger

	position position
}

// readMethods read points or the description of a collection. A method that is not listed is shipped.
var readMethods = strings.Fields(`core_search_batch query_batch recommend recommend_batch discover discover_batch group facet count
	search_points_matrix scroll retrieve get_collection get_collection_cluster get_collection_shard_keys collection_exists
	list_collections list_aliases list_collection_aliases cluster_status`)

// Run ships once a second. When the context ends, the server has ended already, and a last pass ships the rest.
func (s *Shipper) Run(ctx context.Context) error {
	s.position = readPosition(s.Directory)
	for logged := ""; ; {
		last, err := ctx.Err() != nil, s.pass()
		if last {
			return err
		}
		// A sidecar that exits would make the pod unready, for example because of a full volume.
		if err != nil && err.Error() != logged {
			s.Log.Warn("shipping the audit log: "+err.Error(), logfield.Error(err))
		}
		logged = fmt.Sprint(err)
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

func (s *Shipper) pass() error {
	files, err := logFiles(s.Directory)
	if err != nil || len(files) == 0 {
		return err
	}
	if s.Out == nil {
		return s.bound(files)
	}
	for name, o := range s.position.Files {
		if !slices.ContainsFunc(files, func(f fs.FileInfo) bool { return f.Name() == name }) {
			s.position.Dropped += o.Size - o.Shipped
			delete(s.position.Files, name)
		}
	}
	for i, file := range files {
		err = cmp.Or(err, s.ship(file, i == len(files)-1))
	}
	return cmp.Or(err, s.bound(files), s.position.write(s.Directory))
}

func (s *Shipper) ship(file fs.FileInfo, newest bool) error {
	o := s.position.Files[file.Name()]
	if o.Size = file.Size(); o.Shipped > o.Size { // it is another file of the same name
		o.Shipped = 0
	}
	defer func() { s.position.Files[file.Name()] = o }()
	emit := func(line []byte) error {
		if text := s.format(line); text != nil {
			if _, err := s.Out.Write(text); err != nil {
				return err
			}
		}
		o.Shipped += int64(len(line))
		return nil
	}
	rest, err := eachLine(filepath.Join(s.Directory, file.Name()), o.Shipped, o.Size, emit)
	if len(rest) > 0 && !newest { // the server was killed in this line
		return emit(rest)
	}
	return err
}

// format adds the pod's name to a line. It returns nil for one that is left out.
func (s *Shipper) format(line []byte) []byte {
	line = bytes.TrimSpace(line)
	var r clusterapi.Record
	if json.Unmarshal(line, &r) != nil || r.Result == "" {
		text, _ := json.Marshal(map[string]string{"pod": s.Pod, "damaged": string(line)})
		return append(text, '\n')
	}
	if !s.Reads && r.Result == "ok" && slices.Contains(readMethods, r.Method) {
		return nil
	}
	return fmt.Appendf(nil, "{\"pod\":%q,%s\n", s.Pod, line[1:])
}

// bound keeps the newest file, which the server has open.
func (s *Shipper) bound(files []fs.FileInfo) error {
	var total int64
	for _, file := range files {
		total += file.Size()
	}
	for _, file := range files[:len(files)-1] {
		if s.MaxSize == 0 || total <= s.MaxSize || s.Out != nil && s.position.Files[file.Name()].Shipped < file.Size() {
			break
		}
		if err := os.Remove(filepath.Join(s.Directory, file.Name())); err != nil {
			return err
		}
		total -= file.Size()
	}
	return nil
}
