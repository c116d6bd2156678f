package cell

import (
	"context"
	"io"
	"sync"

	"google.golang.org/protobuf/proto"
)

// A ServerStream is the client's end of a call in which the server streams.
// To release it, read it to its end, close it, or cancel its context.
type ServerStream[Out proto.Message] struct {
	s *stream
}

// Recv waits for the next message. It returns [io.EOF] when the call has succeeded.
func (s *ServerStream[Out]) Recv() (Out, error) { return receive[Out](s.s) }

// All returns an iterator over the messages. If the call fails, the last pair has
// the error. Leaving the loop closes the stream.
func (s *ServerStream[Out]) All() func(yield func(Out, error) bool) {
	return func(yield func(Out, error) bool) {
		defer s.Close()
		each(s.Recv, yield)
	}
}

// Close cancels the call, unless it has ended.
func (s *ServerStream[Out]) Close() { s.s.cancel() }

// A ClientStream is the client's end of a call in which the client streams.
// To release it, call CloseAndRecv or Close, or cancel its context.
type ClientStream[In, Out proto.Message] struct {
	s *stream
}

// Send sends a message, and waits if the server is behind. It returns the call's
// error if the call has failed, and [io.EOF] if the server has replied already.
func (s *ClientStream[In, Out]) Send(in In) error { return s.s.send(in) }

// CloseAndRecv ends the client's messages and waits for the reply.
func (s *ClientStream[In, Out]) CloseAndRecv() (Out, error) {
	defer s.Close()
	s.s.closeSend()
	out, err := receive[Out](s.s)
	if err == io.EOF {
		err = s.s.req.describe(errorf(Internal, "the call ended without a reply"))
	}
	return out, err
}

// Close cancels the call, unless it has ended.
func (s *ClientStream[In, Out]) Close() { s.s.cancel() }

// A BidiStream is the client's end of a call in which both sides stream.
// One goroutine may send while another one receives.
type BidiStream[In, Out proto.Message] struct {
	ServerStream[Out]
}

// Send sends a message, and waits if the server is behind. It returns the call's
// error if the call has failed, and [io.EOF] if it has succeeded already.
func (s *BidiStream[In, Out]) Send(in In) error { return s.s.send(in) }

// CloseSend ends the client's messages. The server may go on sending.
func (s *BidiStream[In, Out]) CloseSend() { s.s.closeSend() }

// A stream is the untyped part of a client's streams.
type stream struct {
	ctx    context.Context
	cancel context.CancelFunc
	conn   *Conn
	req    request
	call   *call // a retry replaces it, but only if the client sends no items

	sendMu     sync.Mutex
	sendClosed bool

	recvMu     sync.Mutex
	recvErr    error
	repeatable bool // no item has passed, so the request alone can repeat the call
	retries    backoff
}

func (m *methodInfo) openStream(ctx context.Context, conn *Conn, shape shape, in proto.Message) (*stream, error) {
	s := &stream{
		conn:       conn,
		req:        request{methodInfo: m, kind: kindRequest, shape: shape},
		repeatable: shape == serverStreams,
	}
	if err := s.req.encode(ctx, in); err != nil {
		return nil, err
	}
	s.ctx, s.cancel = context.WithCancel(ctx)
	if err := s.begin(); err != nil {
		s.cancel()
		return nil, err
	}
	return s, nil
}

func (s *stream) begin() error {
	_, c, err := s.conn.begin(s.ctx, &s.req, &s.retries)
	if err != nil {
		return err
	}
	s.call = c
	go func() {
		select {
		case <-s.ctx.Done():
			c.abort(s.ctx.Err())
		case <-c.done:
		}
	}()
	return nil
}

func (s *stream) send(in proto.Message) error {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	if s.sendClosed {
		return s.req.describe(errorf(FailedPrecondition, "the stream is closed for sending"))
	}
	body, err := encode(nil, in, InvalidArgument)
	if err == nil {
		err = s.call.sendItem(body)
	}
	return s.req.describe(err)
}

func (s *stream) closeSend() {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	if !s.sendClosed {
		s.sendClosed = true
		s.call.sendEnd()
	}
}

// next returns the next body, and repeats the call as the protocol allows.
func (s *stream) next() ([]byte, error) {
	for {
		body, err := s.call.receive()
		if err == nil || !s.repeatable {
			s.repeatable = false
			return body, err
		}
		if err = s.retries.wait(s.ctx, s.conn, &s.req, err); err == nil {
			err = s.begin()
		}
		if err != nil {
			return nil, err
		}
	}
}

// receive returns the next message. The first error ends the stream and stays.
func receive[T proto.Message](s *stream) (m T, err error) {
	s.recvMu.Lock()
	defer s.recvMu.Unlock()
	if s.recvErr != nil {
		return m, s.recvErr
	}
	body, err := s.next()
	if err == nil {
		m, err = decode[T](body, Internal)
	}
	if err != nil {
		s.recvErr = s.req.describe(err)
		s.cancel()
	}
	return m, s.recvErr
}

// each yields the results of recv up to the first error. It leaves out io.EOF.
func each[T any](recv func() (T, error), yield func(T, error) bool) {
	for {
		m, err := recv()
		if err == io.EOF || !yield(m, err) || err != nil {
			return
		}
	}
}
