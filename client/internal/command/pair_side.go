package command

import (
	"context"
	"sync"

	"github.com/qdrant-shepherd/shepherd/client/internal/strictmode"
	"github.com/qdrant-shepherd/shepherd/client/vector"
)

const (
	// readStreams is the number of requests with which one side is read at once.
	readStreams = 4
	// pairPage and idPage are the most points and ids in a request, unless --page-size is given.
	pairPage, idPage = 1000, 4000
)

// side reads the points of one shard key on one side. It is empty if that side lacks the key.
type side struct {
	c     *vector.Collection[document]
	sizes *pager
	// idsAtOnce is the size of a page without payloads and vectors.
	idsAtOnce int
	// paced is set under a read_rate_limit, which the applications need too.
	paced bool
}

func newSide(c *vector.Collection[document], info vector.Info, points, ids int) side {
	sizes := newPager(readableAtOnce(points, info))
	sizes.bytes /= readStreams
	return side{c: c, sizes: sizes, idsAtOnce: readableAtOnce(ids, info), paced: strictmode.Of(info.Raw).GetReadRateLimit() > 0}
}

// ids yields all ids in their order.
func (s side) ids(ctx context.Context) listing {
	return func(yield func(listed, error) bool) {
		if s.c == nil {
			return
		}
		for one, err := range s.c.Scroll(ctx, vector.Filter{}, vector.PageSize(s.idsAtOnce), vector.WithoutPayload(), vector.WithoutVectors()) {
			if !yield(listed{id: one.ID}, err) {
				return
			}
		}
	}
}

// all yields all points in the order of their ids. A scroll reads a whole page from each shard, and drops all but the
// lowest ids. So only the ids are scrolled, and each shard then reads just its share of them.
func (s side) all(ctx context.Context) documents {
	if s.paced && s.c != nil {
		return s.sizes.scroll(ctx, s.c) // the limit would count each point twice
	}
	return s.get(ctx, s.ids(ctx))
}

// fetched is the answer to one request of get.
type fetched struct {
	points []document
	err    error
}

// get yields the points of a list that exist, in its order. It reads ahead, with several requests at once.
func (s side) get(ctx context.Context, list listing) documents {
	return func(yield func(document, error) bool) {
		if s.c == nil {
			return
		}
		var readers sync.WaitGroup
		defer readers.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for answer := range s.request(ctx, list, &readers) {
			page := <-answer
			if page.err != nil {
				yield(document{}, page.err)
				return
			}
			if !yieldAll(page.points, yield) {
				return
			}
		}
		// A list that was cut short must not pass for a whole one.
		if ctx.Err() != nil {
			yield(document{}, context.Cause(ctx))
		}
	}
}

// request returns the answers in the order of the list. A request begins once there is room for its answer.
func (s side) request(ctx context.Context, list listing, readers *sync.WaitGroup) <-chan chan fetched {
	ahead := readStreams - 1
	if s.paced {
		ahead = 0
	}
	answers := make(chan chan fetched, ahead)
	readers.Go(func() {
		defer close(answers)
		for ids, err := range batches(list, s.sizes.size) {
			answer := make(chan fetched, 1)
			select {
			case answers <- answer:
			case <-ctx.Done():
				return
			}
			if err != nil {
				answer <- fetched{err: err}
				return
			}
			readers.Go(func() { answer <- s.fetch(ctx, ids) })
		}
	})
	return answers
}

func (s side) fetch(ctx context.Context, ids []vector.ID) fetched {
	points := make([]document, 0, len(ids))
	for one, err := range s.sizes.get(ctx, s.c, ids) {
		if err != nil {
			return fetched{err: err}
		}
		points = append(points, one)
	}
	return fetched{points: points}
}
