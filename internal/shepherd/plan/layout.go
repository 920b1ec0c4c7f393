package plan

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// layout says on which peers the movable replicas should be. Moves are tried on it without regard to their order.
type layout struct {
	goal Goal
	// arriving are the bytes that are to be copied to each peer.
	arriving map[clusterapi.PeerID]int64
	zones    map[clusterapi.PeerID]string
	peers    []clusterapi.PeerID
	// items are all items, names the sorted names of the collections, members the items of each collection.
	items   []*item
	names   []string
	members map[string][]*item
	// total and bytes are the replicas and bytes of all items on each peer, collection the replicas of one
	// collection.
	total      map[clusterapi.PeerID]int
	bytes      map[clusterapi.PeerID]int64
	collection map[string]map[clusterapi.PeerID]int
	// left is how many more moves may be made.
	left int
}

// item is a shard in the layout. All its replicas count as large as the largest, so that sums do not depend on where
// they are.
type item struct {
	shard   *shard
	holders []clusterapi.PeerID
	bytes   int64
	moves   int
}

func newLayout(d *draft) *layout {
	l := &layout{
		goal: d.goal, arriving: maps.Clone(d.arriving), zones: d.goal.Zones, peers: d.targets,
		total: map[clusterapi.PeerID]int{}, bytes: map[clusterapi.PeerID]int64{},
		collection: map[string]map[clusterapi.PeerID]int{}, members: map[string][]*item{},
	}
	for _, s := range d.shards {
		name := s.name.Collection
		if d.fixed(s) {
			continue
		}
		i := &item{shard: s, holders: peersOf(s)}
		for _, r := range s.Replicas {
			i.bytes = max(i.bytes, r.Bytes)
		}
		if l.collection[name] == nil {
			l.collection[name] = map[clusterapi.PeerID]int{}
			l.names = append(l.names, name)
		}
		for _, id := range i.holders {
			l.count(i, id, 1)
		}
		l.items, l.members[name] = append(l.items, i), append(l.members[name], i)
	}
	return l
}

func (l *layout) count(i *item, id clusterapi.PeerID, sign int) {
	l.total[id] += sign
	l.bytes[id] += int64(sign) * i.bytes
	l.collection[i.shard.name.Collection][id] += sign
}

func (l *layout) move(i *item, p pair) {
	if !l.stored(i, p.from) {
		l.arriving[p.from] -= i.bytes
	}
	if !l.stored(i, p.to) {
		l.arriving[p.to] += i.bytes
	}
	i.holders = append(without(i.holders, p.from), p.to)
	l.count(i, p.from, -1)
	l.count(i, p.to, 1)
	i.moves++
	l.left--
}

// stored reports whether the peer has a replica of the item already, so that none is to be copied there.
func (l *layout) stored(i *item, id clusterapi.PeerID) bool {
	_, holds := i.shard.On(id)
	return holds
}

// hasRoom reports whether the peer has room for a replica of the item.
func (l *layout) hasRoom(i *item, id clusterapi.PeerID) bool {
	_, lacks := l.goal.lacks(id, l.arriving[id], i.bytes)
	return !lacks && !l.goal.Full[id] && !l.goal.avoids(i.shard.name, id) || l.stored(i, id)
}

// movable reports whether the item has a replica on the first peer and none on the second, which has room for it, and
// may move without more copies sharing a zone than before.
func (l *layout) movable(i *item, p pair) bool {
	if !slices.Contains(i.holders, p.from) || slices.Contains(i.holders, p.to) {
		return false
	}
	mayChange := i.shard.frozen == "" && !l.goal.Differing[i.shard.name] && !l.goal.Indexing[i.shard.name]
	return mayChange && l.relief(i, p) >= 0 && l.hasRoom(i, p.to)
}

// relief returns how many fewer copies share a zone after the move.
func (l *layout) relief(i *item, p pair) int {
	if len(l.zones) == 0 {
		return 0
	}
	return crowding(l.zones, i.holders) - crowding(l.zones, append(without(i.holders, p.from), p.to))
}

// pair is a peer that may give a replica and a peer that may receive it.
type pair struct{ from, to clusterapi.PeerID }

// evenCounts balances the number of replicas: first of each collection, then of all collections together. The second
// step never undoes the first, because it moves only replicas of a collection of which the fuller peer has more. If
// zones forbid a move between the two peers that differ most, other pairs are tried. A move can enable another, so
// both steps repeat until neither finds one.
func (l *layout) evenCounts() {
	for again := true; again; {
		again = false
		for _, name := range l.names {
			for l.left > 0 && l.evenCollection(name) {
				again = true
			}
		}
		for l.left > 0 && l.evenTotal() {
			again = true
		}
	}
}

// evenCollection makes one move that balances a collection, if there is one.
func (l *layout) evenCollection(name string) bool {
	count := l.collection[name]
	if l.even(count) {
		return false
	}
	for _, p := range l.pairs(func(from, to clusterapi.PeerID) bool { return count[from]-count[to] >= 2 }, func(a, b pair) int {
		return cmp.Or(
			cmp.Compare(count[b.from]-count[b.to], count[a.from]-count[a.to]),
			cmp.Compare(l.total[b.from]-l.total[b.to], l.total[a.from]-l.total[a.to]))
	}) {
		if i := l.easiest(l.members[name], p); i != nil {
			l.move(i, p)
			return true
		}
	}
	return false
}

// even reports whether no peer has two replicas more than another. Most collections are even, and comparing all pairs
// of a hundred peers takes long.
func (l *layout) even(count map[clusterapi.PeerID]int) bool {
	least, most := math.MaxInt, 0
	for _, id := range l.peers {
		least, most = min(least, count[id]), max(most, count[id])
	}
	return most-least < 2
}

// evenTotal makes one move that balances all collections together, if there is one.
func (l *layout) evenTotal() bool {
	for _, p := range l.pairs(func(from, to clusterapi.PeerID) bool { return l.total[from]-l.total[to] >= 2 }, func(a, b pair) int {
		return cmp.Compare(l.total[b.from]-l.total[b.to], l.total[a.from]-l.total[a.to])
	}) {
		var best *item
		for _, name := range l.names {
			if l.collection[name][p.from] > l.collection[name][p.to] {
				best = l.easier(best, l.easiest(l.members[name], p), p)
			}
		}
		if best != nil {
			l.move(best, p)
			return true
		}
	}
	return false
}

// easiest returns the best item to move from one peer to the other: the one with the least sharing of zones, then
// with the fewest moves so far, then with the least to copy; nil if none can move.
func (l *layout) easiest(items []*item, p pair) *item {
	var best *item
	for _, i := range items {
		if l.movable(i, p) {
			best = l.easier(best, i, p)
		}
	}
	return best
}

// easier returns the better of two items to move from one peer to the other; either may be nil.
func (l *layout) easier(a, b *item, p pair) *item {
	if a == nil || b != nil && cmp.Or(
		cmp.Compare(l.relief(a, p), l.relief(b, p)),
		cmp.Compare(b.moves, a.moves),
		cmp.Compare(b.bytes, a.bytes)) < 0 {
		return b
	}
	return a
}

// worthwhile is the smallest difference, in percent of the fuller peer, that is balanced. A move that reverses most
// of a difference must still reduce it by that part. A smaller gain is not worth the cost of copying.
const worthwhile = 10

// evenBytes balances the bytes: while the largest difference is worthwhile, it makes the move that most reduces a
// difference of about that size.
func (l *layout) evenBytes() {
	for l.left > 0 && l.evenLargest() {
	}
}

func (l *layout) evenLargest() bool {
	difference := func(p pair) int64 { return l.bytes[p.from] - l.bytes[p.to] }
	pairs := l.pairs(func(from, to clusterapi.PeerID) bool {
		return 100*(l.bytes[from]-l.bytes[to]) > worthwhile*l.bytes[from]
	},
		func(a, b pair) int { return cmp.Compare(difference(b), difference(a)) })
	for _, p := range pairs {
		if 100*difference(p) < (100-worthwhile)*difference(pairs[0]) {
			return false
		}
		if i := l.biggest(p); i != nil {
			l.move(i, p)
			return true
		}
	}
	return false
}

// biggest returns the item whose move most reduces the difference between two peers; nil if none is worthwhile.
func (l *layout) biggest(p pair) *item {
	difference := l.bytes[p.from] - l.bytes[p.to]
	var best *item
	var least int64
	for _, i := range l.items {
		rest := difference - 2*i.bytes
		if i.bytes == 0 || -100*rest > (100-worthwhile)*difference {
			continue
		}
		if rest = max(rest, -rest); (best == nil || rest < least) && l.movable(i, p) {
			best, least = i, rest
		}
	}
	return best
}

// pairs returns the pairs of peers for which fit is true, sorted by order and then by their ids.
func (l *layout) pairs(fit func(from, to clusterapi.PeerID) bool, order func(a, b pair) int) []pair {
	var list []pair
	for _, from := range l.peers {
		for _, to := range l.peers {
			if from != to && fit(from, to) {
				list = append(list, pair{from, to})
			}
		}
	}
	slices.SortStableFunc(list, order)
	return list
}
