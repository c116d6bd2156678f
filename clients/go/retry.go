package cell

import (
	"context"
	"errors"
	"math/rand"
	"time"
)

// These are the numbers of libcell.
const (
	retriesMax = 8
	pauseMin   = 100 * time.Millisecond
	pauseMax   = 5 * time.Second
)

// A retry says which calls may be repeated after an error.
type retry uint8

const (
	retryNever      retry = iota
	retryIdempotent       // the server may have run the call
	retryAlways           // the server never took the call
)

// allow returns a copy of e that allows r.
func (e *Error) allow(r retry) *Error {
	clone := *e
	clone.retry = r
	return &clone
}

// A backoff counts the retries of one call.
type backoff struct {
	retries int
	wasLost bool // a server was lost that may have been running the call
}

// wait returns nil when it is time to repeat a call that failed with err.
// Otherwise it returns the error that the call ends with.
func (b *backoff) wait(ctx context.Context, conn *Conn, req *request, err error) error {
	if b.retries == retriesMax || !mayRetry(req, err) {
		return err
	}
	if e := (*Error)(nil); errors.As(err, &e) && e.retry == retryIdempotent {
		// Only one retry after a loss: the call itself may be what kills its servers.
		if b.wasLost {
			return err
		}
		b.wasLost = true
	}
	pause := b.next()
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= pause {
		return err
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-conn.life.Done():
		return errClosed
	}
}

// next returns the pause before the next retry. The first retry has none.
func (b *backoff) next() time.Duration {
	b.retries++
	if b.retries == 1 {
		return 0
	}
	limit := pauseMin << (b.retries - 2)
	if limit > pauseMax {
		limit = pauseMax
	}
	return limit/2 + time.Duration(rand.Int63n(int64(limit/2)))
}

func mayRetry(req *request, err error) bool {
	var e *Error
	return errors.As(err, &e) && e.Code == Unavailable &&
		(e.retry == retryAlways || e.retry == retryIdempotent && req.idempotent)
}
