package command

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/qdrant-shepherd/shepherd/client/vector"
)

const (
	// pageBytes bounds the memory of a read, both here and in a server that may be serving applications.
	pageBytes = 8 << 20
	firstPage = 16
)

// pager chooses the number of points of each read from the bytes of the one before. Concurrent reads may share it.
type pager struct {
	most, bytes int
	next        atomic.Int64
}

func newPager(most int) *pager {
	p := &pager{most: most, bytes: pageBytes}
	p.setSize(firstPage)
	return p
}

func (p *pager) size() int { return int(p.next.Load()) }

func (p *pager) setSize(points int) { p.next.Store(int64(max(1, min(p.most, points)))) }

func (p *pager) saw(page []document) {
	if len(page) == 0 {
		return
	}
	bytes := 1
	for _, one := range page {
		bytes += bytesOf(one.Payload) + bytesOf(one.Vectors)
	}
	// A small page says little about the next ones, so they grow in steps.
	p.setSize(min(8*p.size(), p.bytes/(1+bytes/len(page))))
}

// bytesOf estimates the memory of a value while it is decoded.
func bytesOf(value any) int {
	bytes := 48
	switch v := value.(type) {
	case string:
		bytes += len(v)
	case []float32:
		bytes += 4 * len(v)
	case vector.Sparse:
		bytes += 8 * len(v.Values)
	case [][]float32:
		for _, row := range v {
			bytes += bytesOf(row)
		}
	case []any:
		for _, item := range v {
			bytes += bytesOf(item)
		}
	case map[string]any:
		for key, item := range v {
			bytes += len(key) + bytesOf(item)
		}
	}
	return bytes
}

func (p *pager) page(ctx context.Context, c *vector.Collection[document], filter vector.Filter, from vector.ID, options []vector.Option) (vector.Page[document], error) {
	page, err := c.Page(ctx, filter, append(slices.Clip(options), vector.From(from), vector.PageSize(p.size()))...)
	p.saw(page.Documents)
	return page, err
}

// scroll yields all points in the order of their ids.
func (p *pager) scroll(ctx context.Context, c *vector.Collection[document]) documents {
	return func(yield func(document, error) bool) {
		for from := new(vector.ID); from != nil; {
			page, err := p.page(ctx, c, vector.Filter{}, *from, nil)
			if err != nil {
				yield(document{}, err)
				return
			}
			if !yieldAll(page.Documents, yield) {
				return
			}
			from = page.Next
		}
	}
}

// get yields the points that exist, in the order of ids.
func (p *pager) get(ctx context.Context, c *vector.Collection[document], ids []vector.ID) documents {
	return func(yield func(document, error) bool) {
		for rest := ids; len(rest) > 0; {
			asked := min(p.size(), len(rest))
			page, err := c.Get(ctx, rest[:asked]...)
			if err != nil && asked > 1 && strings.Contains(err.Error(), "larger than max") {
				p.setSize(min(asked/2, firstPage))
				continue
			}
			if err != nil {
				yield(document{}, err)
				return
			}
			p.saw(page)
			if !yieldAll(page, yield) {
				return
			}
			rest = rest[asked:]
		}
	}
}
