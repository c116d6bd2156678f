package cell

import (
	"context"
	"sync"
	"time"
)

// A lentContext is the context of a call in a loan. A standard context costs a timer
// and an entry in its parent, so it is made only when the handler needs one.
type lentContext struct {
	parent   context.Context
	deadline time.Time // zero if there is none

	mu       sync.Mutex
	standard context.Context
	stop     context.CancelFunc
	hasEnded bool
}

func (c *lentContext) Deadline() (time.Time, bool) {
	if d, ok := c.parent.Deadline(); c.deadline.IsZero() || ok && d.Before(c.deadline) {
		return d, ok
	}
	return c.deadline, true
}

func (c *lentContext) Done() <-chan struct{} { return c.get().Done() }

func (c *lentContext) Err() error { return c.get().Err() }

func (c *lentContext) Value(key any) any {
	if _, ok := key.(contextKey); ok {
		return c.parent.Value(key)
	}
	return c.get().Value(key) // package context finds its own types this way
}

func (c *lentContext) get() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.getLocked()
}

func (c *lentContext) getLocked() context.Context {
	switch {
	case c.standard != nil:
	case c.hasEnded:
		c.standard, c.stop = context.WithCancel(c.parent)
		c.stop()
	case c.deadline.IsZero():
		c.standard, c.stop = context.WithCancel(c.parent)
	default:
		c.standard, c.stop = context.WithDeadline(c.parent, c.deadline)
	}
	return c.standard
}

// end cancels the context, and returns the error that it had before.
func (c *lentContext) end(now time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	isLate := !c.deadline.IsZero() && now >= c.deadline.Sub(epoch)
	if c.standard == nil && !c.hasEnded && !isLate && c.parent.Err() == nil {
		c.hasEnded = true
		return nil
	}
	err := c.getLocked().Err()
	c.stop()
	return err
}
