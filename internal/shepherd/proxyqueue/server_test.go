package proxyqueue

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestTheServerHoldsWhatFitsIntoItsMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(2*bytesOfRequest, func(string, time.Duration, bool) {})
		answers := make(chan string, 10)
		ask := func(ctx context.Context, id int) {
			go func() {
				answer := httptest.NewRecorder()
				s.routes().ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("/writes/%d/key", id), nil))
				answers <- fmt.Sprint(id, answer.Code)
			}()
			synctest.Wait()
		}
		for id := range sparePlaces {
			ask(t.Context(), id)
			assert.Equal(t, fmt.Sprint(id, goOnUnproven), <-answers)
		}
		impatient, leave := context.WithCancel(t.Context())
		ask(impatient, 4)
		ask(t.Context(), 5)
		ask(t.Context(), 6)
		assert.Equal(t, fmt.Sprint(6, refuse), <-answers)

		leave()
		assert.Equal(t, fmt.Sprint(4, refuse), <-answers)
		s.End("0", Answered, 0)
		assert.Equal(t, fmt.Sprint(5, goOn), <-answers)
		assert.Empty(t, s.waiting)
	})
}
