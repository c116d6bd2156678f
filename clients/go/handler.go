package cell

import (
	"context"
	"io"
	"sync"

	"google.golang.org/protobuf/proto"
)

// A Handler is a method and the function that serves it. Generated code makes them.
type Handler struct {
	method *methodInfo
	shape  shape
	serve  func(ctx context.Context, c *call, request []byte) (reply []byte, err error)
}

// A Receiver gives a handler the client's messages. It is valid until the handler
// returns. It is an interface so that a test can call a handler directly.
type Receiver[In proto.Message] interface {
	// Recv waits for the next message. It returns io.EOF after the last one.
	Recv() (In, error)
	// All returns an iterator over the messages. If the call fails, the last
	// pair has the error.
	All() func(yield func(In, error) bool)
}

// A Sender takes a handler's messages. It is valid until the handler returns.
type Sender[Out proto.Message] interface {
	// Send sends a message, and waits if the client is behind.
	Send(Out) error
}

// Handle serves a unary method with f. It serves one-way calls, too.
func (m *Method[In, Out]) Handle(f func(context.Context, In) (Out, error)) Handler {
	serve := func(ctx context.Context, _ *call, request []byte) ([]byte, error) {
		in, err := decode[In](request, InvalidArgument)
		if err != nil {
			return nil, err
		}
		return encodeReply(f(ctx, in))
	}
	return Handler{&m.methodInfo, unary, serve}
}

// HandleServerStream serves a method in which the server streams.
func (m *Method[In, Out]) HandleServerStream(f func(context.Context, In, Sender[Out]) error) Handler {
	serve := func(ctx context.Context, c *call, request []byte) ([]byte, error) {
		in, err := decode[In](request, InvalidArgument)
		if err != nil {
			return nil, err
		}
		return nil, f(ctx, in, &sender[Out]{call: c})
	}
	return Handler{&m.methodInfo, serverStreams, serve}
}

// HandleClientStream serves a method in which the client streams.
func (m *Method[In, Out]) HandleClientStream(f func(context.Context, Receiver[In]) (Out, error)) Handler {
	serve := func(ctx context.Context, c *call, _ []byte) ([]byte, error) {
		return encodeReply(f(ctx, &receiver[In]{call: c}))
	}
	return Handler{&m.methodInfo, clientStreams, serve}
}

// HandleBidiStream serves a method in which both sides stream.
func (m *Method[In, Out]) HandleBidiStream(f func(context.Context, Receiver[In], Sender[Out]) error) Handler {
	serve := func(ctx context.Context, c *call, _ []byte) ([]byte, error) {
		return nil, f(ctx, &receiver[In]{call: c}, &sender[Out]{call: c})
	}
	return Handler{&m.methodInfo, bothStream, serve}
}

func encodeReply(out proto.Message, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return encode(nil, out, Internal)
}

type receiver[In proto.Message] struct {
	mu   sync.Mutex
	call *call
}

func (r *receiver[In]) Recv() (in In, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	body, err := r.call.receive()
	switch err {
	case nil:
		return decode[In](body, InvalidArgument)
	case io.EOF:
		return in, err
	}
	return in, toError(err)
}

func (r *receiver[In]) All() func(yield func(In, error) bool) {
	return func(yield func(In, error) bool) { each(r.Recv, yield) }
}

type sender[Out proto.Message] struct {
	mu   sync.Mutex
	call *call
}

func (s *sender[Out]) Send(out Out) error {
	body, err := encode(nil, out, Internal)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.call.sendItem(body); err != nil {
		return toError(err)
	}
	return nil
}
