package compare

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/qdrant-shepherd/shepherd/client/wait"
	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

const (
	// A page has about pageBytes, so that the memory and the cost of a request do not depend on the size of the points.
	pageBytes = 2 << 20
	mostPage  = 10_000
	// The first page has one point, because a multivector can have megabytes. The next ones grow in steps, because the first
	// points need not be typical.
	pageGrowth = 8

	requestTimeout = 2 * time.Minute
	// attempts is how often a read is tried, a second apart: a comparison of hours must outlast a lost connection. A rate
	// limit of strict mode is waited for longer, because it refills within a minute.
	attempts, limitedAttempts = 3, 120
)

// slice has points by their ids, and of each the version of every replica.
type slice map[clusterapi.PointID][]*clusterapi.Point

// read asks all replicas at once. It lowers the size of a page until strict mode and the size of an answer allow it.
func (c *comparison) read(ctx context.Context, ask func(ctx context.Context, replica int) ([]clusterapi.Point, error)) (slice, error) {
	for failures := 0; ; {
		points, err := c.readOnce(ctx, ask)
		answer, answered := errors.AsType[*clusterapi.Error](err)
		most := attempts
		switch {
		case err == nil:
			return points, nil
		case c.limit > 1 && errors.Is(err, clusterapi.ErrTooLarge):
			c.limit /= 2
			continue
		case c.limit > 1 && answered && exceedsLimit(answer):
			c.limit /= 2
			c.most = c.limit
			continue
		case answered && answer.Status == http.StatusTooManyRequests:
			most = limitedAttempts
		case answered && answer.Status < http.StatusInternalServerError:
			return nil, err
		}
		if failures++; failures >= most || wait.Sleep(ctx, time.Second) != nil {
			return nil, err
		}
	}
}

func exceedsLimit(answer *clusterapi.Error) bool {
	return strings.Contains(answer.Message, "Limit exceeded") || strings.Contains(answer.Message, "larger than")
}

func (c *comparison) readOnce(ctx context.Context, ask func(context.Context, int) ([]clusterapi.Point, error)) (slice, error) {
	// All requests are paid for first: the further apart they are, the more points are written in between.
	for range c.Replicas {
		if c.Budget == nil {
			break
		}
		if err := c.Budget.Wait(ctx); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if c.limit > 1 { // a single point cannot be read in parts
		ctx = clusterapi.ShareMemory(ctx, len(c.Replicas))
	}
	answers := make([][]clusterapi.Point, len(c.Replicas))
	var asking errgroup.Group
	for i := range c.Replicas {
		asking.Go(func() (err error) {
			answers[i], err = ask(ctx, i)
			return err
		})
	}
	err := asking.Wait()
	points := slice{}
	for i, answer := range answers {
		for j, point := range answer {
			if points[point.ID] == nil {
				points[point.ID] = make([]*clusterapi.Point, len(answers))
			}
			points[point.ID][i] = &answer[j]
		}
	}
	return points, err
}

// scroll returns the points from an id up to the next offset, which is nil at the end.
func (c *comparison) scroll(ctx context.Context, from *clusterapi.PointID) (points slice, next *clusterapi.PointID, err error) {
	ends := make([]*clusterapi.PointID, len(c.Replicas))
	points, err = c.read(ctx, func(ctx context.Context, i int) ([]clusterapi.Point, error) {
		request := clusterapi.ScrollRequest{Offset: from, Limit: c.limit, WithPayload: !c.IDsOnly, WithVector: !c.IDsOnly}
		page, err := c.Replicas[i].ScrollReplica(ctx, c.Collection, c.ID, request)
		ends[i] = page.Next
		return page.Points, err
	})
	// Pages of replicas that differ end at different ids. All of them cover the ids below the lowest end.
	for _, end := range ends {
		if end != nil && (next == nil || end.Compare(*next) < 0) {
			next = end
		}
	}
	bytes := 1
	for id, versions := range points {
		if next != nil && id.Compare(*next) >= 0 {
			delete(points, id)
			continue
		}
		bytes += size(versions)
	}
	c.limit = max(1, min(c.most, pageGrowth*c.limit, pageBytes/max(1, bytes/max(1, len(points)))))
	return points, next, err
}

// size estimates the bytes of the largest version of a point in memory.
func size(versions []*clusterapi.Point) (most int) {
	const perPoint, perField = 128, 64
	for _, point := range versions {
		if point == nil {
			continue
		}
		bytes := perPoint + len(point.Vector)
		for _, value := range point.Payload {
			bytes += perField + len(value)
		}
		most = max(most, bytes)
	}
	return most
}
