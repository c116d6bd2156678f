package cell

import (
	"context"
	"io"
	"sync/atomic"
)

// A shape says which sides of a method stream.
type shape uint8

const (
	unary         shape = 0
	clientStreams shape = 1
	serverStreams shape = 2
	bothStream          = clientStreams | serverStreams
)

// A call is one side of a call in flight. The transport's lock guards it.
type call struct {
	t       *transport
	ctx     context.Context
	id      uint64
	channel uint8
	shape   shape
	oneWay  bool

	done   chan struct{} // closed when result is set; a unary call has none until it waits
	result error         // nil while the call runs; io.EOF after success

	buffer     []byte // room for the reply of a unary call, or nil
	arriving   assembly
	inbox      []message
	firstSlot  [1]message // saves the inbox an allocation
	inputEnded bool       // the peer has sent its last item
	readable   signal
	allowance  int64  // credit that the peer has left
	taken      uint32 // credit that we owe the peer

	credit   int64 // credit that we have left
	writable signal
	sending  bool // an item may be partly queued

	parts [partText + 1][]byte // to send, or for the error that follows

	// Clients only.
	metadata  Metadata
	sink      *Metadata   // the program's
	endOffset uint64      // where the request ends in the bytes sent; 0 until it is all queued
	answered  atomic.Bool // the server has sent a frame for the call; needs no lock

	// Servers only.
	handler *Handler // set until the request is complete
	cancel  context.CancelFunc
	headed  bool // the headers have left

	streamed atomic.Uint64 // see Streamed; it needs no lock
}

func (t *transport) newCall(ctx context.Context, channel uint8, shape shape) *call {
	c := &call{t: t, ctx: ctx, channel: channel, shape: shape}
	if shape == unary {
		c.inbox = c.firstSlot[:0]
	} else {
		c.done = make(chan struct{})
		c.readable, c.allowance = newSignal(), int64(t.ours.window)
		c.writable, c.credit = newSignal(), int64(t.theirs.window)
	}
	return c
}

func (c *call) frame(kind kind, code uint32, body []byte) frame {
	return frame{
		channel: c.channel, kind: kind, id: c.id, code: code,
		total: uint32(len(body)), body: body,
	}
}

// finishLocked sets the result, unless the call has one, and wakes all who wait.
func (c *call) finishLocked(result error) {
	if c.result == nil {
		c.result = result
		c.dropAssemblyLocked()
		if c.done != nil {
			close(c.done)
		}
		c.readable.notify()
	}
}

func (c *call) doneLocked() <-chan struct{} {
	if c.done == nil {
		if c.done = make(chan struct{}); c.result != nil {
			close(c.done)
		}
	}
	return c.done
}

// errLocked returns the reason why the call cannot go on, or nil.
func (c *call) errLocked() error {
	if c.result != nil {
		return c.result
	}
	return c.ctx.Err()
}

// waitLocked releases the lock until event happens or the call cannot go on.
func (c *call) waitLocked(event <-chan struct{}) {
	done := c.doneLocked()
	c.t.waiters++
	c.t.mu.Unlock()
	select {
	case <-event:
	case <-done:
	case <-c.ctx.Done():
	}
	c.t.mu.Lock()
	c.t.waiters--
}

// waitForInputLocked is waitLocked for c.readable, which the end of the call signals, too.
func (c *call) waitForInputLocked() {
	c.t.waiters++
	c.t.mu.Unlock()
	select {
	case <-c.readable:
	case <-c.ctx.Done():
	}
	c.t.mu.Lock()
	c.t.waiters--
}

func (c *call) waitForRoomLocked() error {
	for len(c.t.queue) >= queueMax && !c.t.closed && c.errLocked() == nil {
		c.waitLocked(c.t.progressLocked())
	}
	return c.errLocked()
}

// sendLocked queues a message, in fragments if it is long. It may release the
// lock to wait. If begin is not nil, it runs just before the first fragment is
// queued, and returns the frame to send.
func (c *call) sendLocked(f frame, begin func(frame) (frame, error)) error {
	if limit := c.t.theirs.messageMax; int64(len(f.body)) > int64(limit) {
		return errorf(ResourceExhausted, "a message of %d bytes, limit %d", len(f.body), limit).
			mark(markServerFault)
	}
	if len(f.body) > fragmentMax {
		if !c.acquireLocked(c.t.fragmenting) {
			return c.errLocked()
		}
		defer func() { <-c.t.fragmenting }()
	}
	err := c.waitForRoomLocked()
	if err == nil && begin != nil {
		f, err = begin(f)
	}
	for ; err == nil; err = c.waitForRoomLocked() {
		rest := f.cut()
		c.t.queueLocked(f)
		if !f.hasMore() {
			break
		}
		f = rest
	}
	return err
}

// acquireLocked releases the lock until it has a token or the call cannot go on.
func (c *call) acquireLocked(tokens chan<- struct{}) bool {
	done := c.doneLocked()
	c.t.mu.Unlock()
	defer c.t.mu.Lock()
	select {
	case tokens <- struct{}{}:
		return true
	case <-done:
	case <-c.ctx.Done():
	}
	return false
}

// sendItem waits for credit and sends one item. Only one goroutine may be in it.
func (c *call) sendItem(body []byte) error {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	for c.credit <= 0 && c.errLocked() == nil {
		c.waitLocked(c.writable)
	}
	if c.cancel != nil {
		c.sendPartsLocked(partHeaders)
	}
	c.sending = true
	err := c.sendLocked(c.frame(kindItem, 0, body), nil)
	c.sending = false
	if err == nil {
		c.credit -= int64(len(body)) + itemCost
	}
	return err
}

// sendEnd ends the client's items.
func (c *call) sendEnd() {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	if c.errLocked() == nil {
		c.t.queueLocked(c.frame(kindEnd, 0, nil))
	}
}

// receive returns the next item or the reply, and io.EOF after the last one.
// Only one goroutine may be in it.
func (c *call) receive() ([]byte, error) {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	defer c.deliverLocked()
	for {
		switch {
		case c.ctx.Err() != nil:
			return nil, c.ctx.Err()
		case len(c.inbox) > 0:
			return c.takeLocked(), nil
		case c.result != nil:
			return nil, c.result
		case c.inputEnded:
			return nil, io.EOF
		}
		c.waitForInputLocked()
	}
}

// takeLocked removes the oldest message from the inbox and grants credit for it.
func (c *call) takeLocked() []byte {
	m := c.inbox[0]
	c.inbox[0] = message{}
	c.inbox = c.inbox[1:]
	c.taken += m.cost
	if c.taken >= c.t.ours.window/2 && c.result == nil && !c.inputEnded {
		c.t.queueLocked(c.frame(kindCredit, c.taken, nil))
		c.allowance += int64(c.taken)
		c.taken = 0
	}
	return m.data
}

// onStreamFrameLocked handles an item, a credit or the end of the peer's items.
func (c *call) onStreamFrameLocked(f frame) error {
	switch {
	case c.shape == unary:
		return breach("%v frame for call %d, which is not a stream", f.kind, f.id)
	case f.kind == kindCredit:
		c.credit += int64(f.code)
		c.writable.notify()
		return nil
	case f.kind == kindItem:
		return c.onItemLocked(f)
	case c.arriving.body != nil && f.code == 0:
		return breach("call %d ends within a message", f.id)
	}
	c.inputEnded = true
	c.readable.notify()
	return nil
}

func (c *call) onItemLocked(f frame) error {
	if c.allowance <= 0 || c.inputEnded {
		return breach("an item of call %d without credit or after the end", f.id)
	}
	m, complete, err := c.assembleLocked(f)
	if complete {
		c.allowance -= int64(m.cost)
		c.inbox = append(c.inbox, m)
		c.readable.notify()
	}
	return err
}
