package cell

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"time"
)

var clientLimits = limits{messageMax: messageMax, callsMax: 1024, window: window, takesContext: true}

// A client is the calling end of one socket.
type client struct {
	*transport
	// Each call holds a slot until its terminal frame comes, even after a cancel.
	// The server counts calls in flight the same way.
	slots   chan struct{}
	stopped chan struct{} // closed when no more calls may begin
	reason  *Error        // why not; set before stopped is closed
}

// A request holds all that is needed to begin a call, or to repeat it.
type request struct {
	*methodInfo
	kind  kind
	shape shape
	flags uint16
	body  []byte

	values     []Entry
	valuesSize int
	sink       *Metadata

	spare *call // memory for the next attempt of a unary call, or nil
}

// Most messages fit in this many bytes.
const bufferSize = 512

// A unaryCall is the memory of one unary call. It may be used again after a success,
// because the transport has then forgotten the call.
type unaryCall struct {
	request
	call          call
	sent, replied [bufferSize]byte
}

var unaryCalls = sync.Pool{New: func() any { return &unaryCall{call: call{readable: newSignal()}} }}

func newUnaryCall(m *methodInfo) *unaryCall {
	u := unaryCalls.Get().(*unaryCall)
	u.methodInfo, u.kind, u.body, u.spare = m, kindRequest, u.sent[:0], &u.call
	u.call.buffer = u.replied[:0]
	return u
}

func (u *unaryCall) free() {
	u.request, u.call = request{}, call{readable: u.call.readable}
	unaryCalls.Put(u)
}

// newCallFor returns the call for the next attempt at req.
func (cl *client) newCallFor(ctx context.Context, req *request) *call {
	c := req.spare
	if c != nil {
		req.spare = nil
		c.t, c.ctx, c.channel, c.inbox = cl.transport, ctx, req.channel, c.firstSlot[:0]
	} else if c = cl.newCall(ctx, req.channel, req.shape); c.readable == nil {
		c.readable = newSignal()
	}
	c.oneWay, c.sink = req.kind == kindOneWay, req.sink
	return c
}

func newClient(t *transport) *client {
	slots := t.theirs.callsMax
	if slots > math.MaxInt32 {
		slots = math.MaxInt32
	}
	return &client{
		transport: t,
		slots:     make(chan struct{}, slots),
		stopped:   make(chan struct{}),
	}
}

func (cl *client) takeSlot(ctx context.Context) error {
	// The second select locks three channels, and ctx.Done allocates one.
	select {
	case cl.slots <- struct{}{}:
		return nil
	default:
	}
	select {
	case cl.slots <- struct{}{}:
		return nil
	case <-cl.stopped:
		return cl.reason
	case <-ctx.Done():
		return ctx.Err()
	}
}

// begin waits for a slot and sends the request.
func (cl *client) begin(ctx context.Context, req *request) (*call, error) {
	if err := cl.takeSlot(ctx); err != nil {
		return nil, err
	}
	c := cl.newCallFor(ctx, req)
	body := req.body
	if req.valuesSize > 0 && !cl.theirs.takesContext {
		body = dropValues(body, req.valuesSize)
	} else if req.valuesSize > 0 && cl.ring != nil {
		body = dropUser(req)
	}
	f := c.frame(req.kind, req.hash, body)
	f.flags = req.flags

	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.isAloneLocked(req) {
		cl.ring.stayAwake()
		defer cl.pollAloneLocked()
	}
	err := c.sendLocked(f, func(f frame) (frame, error) { return cl.registerLocked(c, f) })
	if c.id == 0 {
		<-cl.slots
		return nil, err
	}
	if err != nil {
		c.abortLocked(err)
	} else {
		c.endOffset = cl.queued
	}
	return c, nil
}

// registerLocked gives a call its id, and completes its first frame.
func (cl *client) registerLocked(c *call, f frame) (frame, error) {
	if cl.reason != nil {
		return f, cl.reason
	}
	if deadline, ok := c.ctx.Deadline(); ok && !c.oneWay {
		if f.timeout = time.Until(deadline); f.timeout <= 0 {
			return f, context.DeadlineExceeded
		}
	}
	cl.lastID++
	c.id, f.id = cl.lastID, cl.lastID
	cl.calls[c.id] = c
	return f, nil
}

// flush waits until the kernel has a one-way call, and ends the call.
func (cl *client) flush(c *call) error {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for cl.written < c.endOffset && c.errLocked() == nil {
		c.waitLocked(cl.progressLocked())
	}
	err := c.errLocked()
	cl.endLocked(c, io.EOF)
	return err
}

// abort ends a call that is still running, and tells the server.
func (c *call) abort(reason error) {
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	c.abortLocked(reason)
}

func (c *call) abortLocked(reason error) {
	if c.result != nil {
		return
	}
	c.finishLocked(reason)
	// The server watches the deadline of a request that it has in full. A cancel
	// could overtake its timer, and the handler would see the wrong reason.
	if c.endOffset == 0 || !errors.Is(reason, context.DeadlineExceeded) {
		c.t.queueLocked(c.frame(kindCancel, 0, nil))
	}
}

// endLocked forgets a call that the server will say no more about.
func (cl *client) endLocked(c *call, result error) {
	c.finishLocked(result)
	if cl.calls[c.id] == c {
		delete(cl.calls, c.id)
		<-cl.slots
		cl.closeIfDrainedLocked()
	}
}

func (cl *client) stopLocked(reason *Error) {
	if cl.reason == nil {
		cl.reason = reason
		close(cl.stopped)
		cl.closeIfDrainedLocked()
	}
}

func (cl *client) closeIfDrainedLocked() {
	if cl.reason != nil && len(cl.calls) == 0 {
		cl.closeLocked()
	}
}

// failLocked ends all calls and closes the socket.
func (cl *client) failLocked(err *Error) {
	unsent := err
	if err.retry == retryIdempotent {
		unsent = err.allow(retryAlways)
	}
	cl.stopLocked(unsent)
	for _, c := range cl.calls {
		if c.endOffset == 0 || c.endOffset > cl.written+uint64(cl.writing) {
			cl.endLocked(c, unsent)
		} else {
			cl.endLocked(c, err)
		}
	}
}

// readLoop handles frames until the socket ends. It calls ready once it has
// handled those that came with the hello, so that no call overtakes a refusal.
func (cl *client) readLoop(ready func()) (err error) {
	if cl.ring != nil {
		ready()
		return cl.readRing()
	}
	for err == nil && cl.in.Buffered() > 0 {
		err = cl.readOne(cl.onFrameLocked)
	}
	ready()
	for err == nil {
		err = cl.readOne(cl.onFrameLocked)
	}
	return err
}

func (cl *client) onFrameLocked(f frame) error {
	switch f.kind {
	case kindHello, kindRequest, kindOneWay, kindCancel:
		return breach("unexpected %v frame", f.kind)
	case kindGoaway:
		cl.onGoawayLocked(f)
		return nil
	}
	if f.id > cl.lastID {
		return breach("%v frame for call %d, which never began", f.kind, f.id)
	}
	c := cl.calls[f.id]
	if c == nil {
		return nil
	}
	if f.kind == kindContext {
		return c.onPartLocked(f)
	}
	c.answered.Store(true)
	if err := c.onAnswerLocked(f); CodeOf(err) == ResourceExhausted {
		c.abortLocked(err)
	} else if err != nil {
		return err
	}
	switch {
	case f.kind == kindError, f.kind == kindEnd && f.code != 0:
		failure := f.status()
		failure.details = string(c.parts[partDetails])
		if text := c.parts[partText]; text != nil {
			failure.Message = cleanText(string(text), listMax)
		}
		cl.endLocked(c, failure)
	case f.kind == kindEnd, f.kind == kindReply && !f.hasMore():
		cl.endLocked(c, io.EOF)
	}
	return nil
}

// onAnswerLocked takes the content of a frame from the server.
func (c *call) onAnswerLocked(f frame) error {
	if c.result != nil || f.kind == kindError {
		return nil
	}
	if f.kind != kindReply {
		return c.onStreamFrameLocked(f)
	}
	m, complete, err := c.assembleLocked(f)
	if complete {
		c.inbox = append(c.inbox, m)
	}
	return err
}

func (cl *client) onGoawayLocked(f frame) {
	if f.id == 0 && f.code != 0 {
		cl.failLocked(f.status().mark(markServerFault))
		return
	}
	retiring := errorf(Unavailable, "the instance is retiring").allow(retryAlways)
	cl.stopLocked(retiring)
	for id, c := range cl.calls {
		if id > f.id {
			cl.endLocked(c, retiring)
		} else if f.code != 0 {
			cl.endLocked(c, f.status().allow(retryIdempotent))
		}
	}
}
