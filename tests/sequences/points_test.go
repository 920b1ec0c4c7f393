package sequences

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ids is the number of ids, which is small so that writes and deletes meet.
const ids = 40

func (w *world) write() bool { return w.writeTo(oneOf(w, declaredAliases...), 1+w.IntN(10)) }

func (w *world) writeTo(alias string, n int) bool {
	if w.aliases[alias] == "" {
		return false
	}
	var written []object
	for _, id := range w.Perm(ids)[:n] {
		w.serial++
		p := point{user: oneOf(w, w.users...), ageDays: oneOf(w, 1, 1, 60, 120, 200), version: w.serial}
		w.collections[w.aliases[alias]][uint64(id)] = p
		payload := object{
			"user":    json.RawMessage(fmt.Sprintf(oneOf(w, `%d`, `%d.0`, `"%d"`, `[0, %d]`), p.user)),
			"created": time.Now().UTC().AddDate(0, 0, -p.ageDays),
			"version": p.version,
		}
		written = append(written, object{"id": id, "vector": []int{1 + id, p.version}, "payload": payload})
	}
	w.note("%d points to %s, up to version %d", n, alias, w.serial)
	require.NoError(w.t, w.primary.api.Upsert(w.t.Context(), alias, written...))
	return true
}

// deletePoints at times deletes so many that the follower halts.
func (w *world) deletePoints() bool {
	alias := oneOf(w, declaredAliases...)
	if w.aliases[alias] == "" {
		return false
	}
	var deleted []clusterapi.PointID
	for _, id := range w.Perm(ids)[:oneOf(w, 3, 8, 30)] {
		delete(w.collections[w.aliases[alias]], uint64(id))
		deleted = append(deleted, clusterapi.NumID(uint64(id)))
	}
	w.note("%v from %s", deleted, alias)
	require.NoError(w.t, w.primary.api.DeletePoints(w.t.Context(), alias, nil, deleted))
	return true
}

func (w *world) erase() bool {
	i := w.IntN(len(w.users))
	s := subject{family: oneOf(w, declaredAliases...), user: w.users[i]}
	name := s.family
	if collection := w.aliases[name]; collection != "" && w.oneIn(3) {
		name = collection
	}
	if _, succeeded := w.shepherd(w.target(), "erase", fmt.Sprint("--where=user=", s.user), "--collection="+name, "--record="+w.record); !succeeded {
		return false
	}
	w.erased[s] = true
	w.users[i] = 1 + slices.Max(w.users)
	return true
}

func (w *world) replay() bool {
	if _, succeeded := w.shepherd(w.target(), "erase", "--replay="+w.record); !succeeded {
		return false
	}
	for s := range w.erased {
		w.erased[s] = true
	}
	return true
}

// expire runs with the region's own values, and the model with those in force.
func (w *world) expire() bool {
	r := w.target()
	if _, succeeded := w.shepherd(r, "expire", "--file="+r.valuesPath); !succeeded {
		return false
	}
	maps.DeleteFunc(w.collections[w.aliases["chats"]], func(_ uint64, p point) bool { return p.ageDays > w.values.keepDays })
	return true
}
