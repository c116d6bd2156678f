package cell

import (
	"context"
	"log"
	"runtime/debug"
)

// The host adds metadata to requests, so a server accepts a little more than messageMax.
var serverLimits = limits{messageMax: messageMax + 1024, callsMax: 65536, window: window, takesContext: true}

var (
	errCallEnded = errorf(Canceled, "the call has ended")
	errPanicked  = errorf(Internal, "the handler panicked; see the cell's log")
)

// A server is the serving end of the socket to cell-host.
type server struct {
	*transport
	ctx      context.Context
	handlers map[methodKey]*Handler
	workers  workers
}

// readLoop handles frames until the socket ends. Then it cancels all calls.
func (s *server) readLoop() (err error) {
	for err == nil {
		err = s.readOne(s.onFrameLocked)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closeLocked()
	s.workers.stop()
	for _, c := range s.calls {
		s.endLocked(c)
	}
	return err
}

func (s *server) onFrameLocked(f frame) error {
	c := s.calls[f.id]
	switch f.kind {
	case kindHello, kindReply, kindError, kindGoaway, kindContext:
		return breach("unexpected %v frame", f.kind)
	case kindRequest, kindOneWay:
		if f.id > s.lastID {
			c = s.acceptLocked(f)
		} else if f.total != 0 || len(f.body) == 0 { // not a later fragment
			return breach("call id %d after %d", f.id, s.lastID)
		}
	}
	if f.id > s.lastID {
		return breach("%v frame for call %d, which never began", f.kind, f.id)
	}
	if c == nil {
		return nil
	}
	err := s.onCallFrameLocked(c, f)
	if CodeOf(err) == ResourceExhausted {
		s.failLocked(c, toError(err))
		return nil
	}
	return err
}

// acceptLocked returns the call that f begins, or refuses it and returns nil.
func (s *server) acceptLocked(f frame) *call {
	s.lastID = f.id
	h := s.handlers[methodKey{f.code, f.channel}]
	shape := unary
	if h != nil {
		shape = h.shape
	}
	ctx, cancel := callContext(s.ctx, f)
	c := s.newCall(ctx, f.channel, shape)
	c.id, c.handler, c.cancel, c.oneWay = f.id, h, cancel, f.kind == kindOneWay
	switch {
	case h == nil:
		s.failLocked(c, errorf(Unimplemented, "no method %08x on channel %d", f.code, f.channel))
	case c.oneWay && shape != unary:
		s.endLocked(c)
	case len(s.calls) >= int(s.ours.callsMax):
		s.failLocked(c, errorf(ResourceExhausted, "%d calls are in flight", len(s.calls)))
	default:
		s.calls[c.id] = c
		return c
	}
	return nil
}

func callContext(ctx context.Context, f frame) (context.Context, context.CancelFunc) {
	if f.timeout > 0 {
		return context.WithTimeout(ctx, f.timeout)
	}
	return context.WithCancel(ctx)
}

func (s *server) onCallFrameLocked(c *call, f frame) error {
	started := c.handler == nil
	switch {
	case f.kind == kindCancel && started && c.arriving.body == nil:
		c.cancel()
		return nil
	case f.kind == kindCancel:
		s.failLocked(c, errorf(Canceled, "cancelled in the middle of a message"))
		return nil
	case f.kind != kindRequest && f.kind != kindOneWay:
		return c.onStreamFrameLocked(f)
	case started:
		return breach("a second request for call %d", f.id)
	}
	request, complete, err := c.assembleLocked(f)
	if complete {
		h := c.handler
		s.workers.start(func() { h.run(&handlerContext{c.ctx, c, request.metadata}, request.data, s) })
		c.handler = nil
	}
	return err
}

// An answerer takes the result of a handler.
type answerer interface {
	answer(c *call, reply []byte, failure *Error)
}

// A handlerContext adds the call and its metadata to a context, in one allocation.
type handlerContext struct {
	context.Context
	call     *call
	metadata []byte
}

func (c *handlerContext) Value(key any) any {
	if key, ok := key.(contextKey); ok {
		switch {
		case key == servedCall:
			return c.call
		case key == incomingMetadata:
			return c
		case key == hasMetadata && c.passesMetadataOn():
			return true
		}
	}
	return c.Context.Value(key)
}

func (c *handlerContext) passesMetadataOn() bool {
	return findRecord(c.metadata, tagTrace) != nil || findRecord(c.metadata, tagValues) != nil
}

// String keeps fmt from printing the metadata, which may have secrets.
func (c *handlerContext) String() string { return "cell.handlerContext" }

// run runs a handler and answers the call, even after a panic or runtime.Goexit.
func (h *Handler) run(ctx *handlerContext, request []byte, to answerer) {
	c := ctx.call
	var reply []byte
	failure := errPanicked
	defer func() {
		if failure == errPanicked {
			log.Printf("panic in %s: %v\n%s", h.method.name, recover(), debug.Stack())
		}
		to.answer(c, reply, failure)
	}()
	reply, err := h.serve(ctx, c, request)
	if err != nil {
		failure = toError(err) // it runs the program's code, so it may panic too
		if isPassedOn(err) {
			failure.mark(markPassedOn)
		}
	} else {
		failure = nil
	}
}

func (s *server) answer(c *call, reply []byte, failure *Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if failure == nil && !c.oneWay {
		if err := c.succeedLocked(reply); err != nil {
			failure = toError(err)
		}
	}
	if failure != nil {
		s.failLocked(c, failure)
	} else {
		s.endLocked(c)
	}
}

func (c *call) succeedLocked(reply []byte) error {
	c.sendPartsLocked(partTrailers)
	if c.shape&serverStreams == 0 {
		return c.sendLocked(c.frame(kindReply, 0, reply), nil)
	}
	if err := c.errLocked(); err != nil {
		return err
	}
	if c.sending {
		return errorf(Internal, "the handler returned during a Send")
	}
	c.t.queueLocked(c.frame(kindEnd, 0, nil))
	return nil
}

// failLocked ends a call with an error, unless it has ended.
func (s *server) failLocked(c *call, failure *Error) {
	if c.result == nil && !c.oneWay {
		code, text := failure.Code.asFailure(), cleanText(failure.Message, errorTextMax)
		c.parts[partDetails] = []byte(failure.details)
		if long := cleanText(failure.Message, listMax); long != text {
			c.parts[partText] = []byte(long)
		}
		c.sendPartsLocked(partText)
		s.queueLocked(c.frame(kindError, uint32(code), []byte(text)))
	}
	s.endLocked(c)
}

func (s *server) endLocked(c *call) {
	c.finishLocked(errCallEnded)
	c.cancel()
	delete(s.calls, c.id)
}
