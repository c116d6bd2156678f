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
	bind   func(*Server) serveFunc // puts the server's interceptors around the function
	serve  serveFunc               // the result of bind, in the server's own copy
}

type serveFunc func(ctx context.Context, c *call, request []byte) (reply []byte, err error)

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
	last := func(ctx context.Context, request proto.Message) (proto.Message, error) {
		in, err := typed[In](request, nil)
		if err != nil {
			return nil, err
		}
		return f(ctx, in)
	}
	bind := func(s *Server) serveFunc {
		handle := f
		if len(s.UnaryInterceptors) > 0 {
			chain := chainUnary(s.UnaryInterceptors, m.callInfo(unary, kindRequest), last)
			handle = func(ctx context.Context, in In) (Out, error) { return typed[Out](chain(ctx, in)) }
		}
		return func(ctx context.Context, c *call, request []byte) ([]byte, error) {
			in, err := decode[In](request, InvalidArgument)
			if err != nil {
				return nil, err
			}
			out, err := handle(ctx, in)
			if err != nil {
				return nil, err
			}
			return encode(c.buffer[:0], out, Internal)
		}
	}
	return Handler{method: &m.methodInfo, bind: bind}
}

// HandleServerStream serves a method in which the server streams.
func (m *Method[In, Out]) HandleServerStream(f func(context.Context, In, Sender[Out]) error) Handler {
	return m.handleStream(serverStreams, func(ctx context.Context, s Stream) error {
		in, err := typed[In](s.RecvMsg())
		if err != nil {
			return err
		}
		return f(ctx, in, sender[Out]{s})
	})
}

// HandleClientStream serves a method in which the client streams.
func (m *Method[In, Out]) HandleClientStream(f func(context.Context, Receiver[In]) (Out, error)) Handler {
	return m.handleStream(clientStreams, func(ctx context.Context, s Stream) error {
		out, err := f(ctx, receiver[In]{s})
		if err != nil {
			return err
		}
		return s.SendMsg(out)
	})
}

// HandleBidiStream serves a method in which both sides stream.
func (m *Method[In, Out]) HandleBidiStream(f func(context.Context, Receiver[In], Sender[Out]) error) Handler {
	return m.handleStream(bothStream, func(ctx context.Context, s Stream) error {
		return f(ctx, receiver[In]{s}, sender[Out]{s})
	})
}

func (m *Method[In, Out]) handleStream(shape shape, last StreamHandler) Handler {
	bind := func(s *Server) serveFunc {
		handle := chainStream(s.StreamInterceptors, m.callInfo(shape, kindRequest), last)
		return func(ctx context.Context, c *call, request []byte) ([]byte, error) {
			stream := &servedStream[In, Out]{call: c, request: request}
			if err := handle(ctx, stream); err != nil || shape != clientStreams {
				return nil, err
			}
			return encodeReply(typed[Out](stream.reply, nil))
		}
	}
	return Handler{method: &m.methodInfo, shape: shape, bind: bind}
}

func encodeReply(out proto.Message, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return encode(nil, out, Internal)
}

// A servedStream is the innermost stream of a server.
type servedStream[In, Out proto.Message] struct {
	call *call

	recvMu  sync.Mutex
	request []byte // of a client that does not stream
	taken   bool

	sendMu sync.Mutex
	reply  proto.Message // of a server that does not stream
}

func (s *servedStream[In, Out]) RecvMsg() (proto.Message, error) {
	s.recvMu.Lock()
	defer s.recvMu.Unlock()
	body, err := s.next()
	switch err {
	case nil:
		s.call.streamed.Add(1)
		return decode[In](body, InvalidArgument)
	case io.EOF:
		return nil, err
	}
	return nil, toError(err)
}

func (s *servedStream[In, Out]) next() (body []byte, err error) {
	if s.call.shape != serverStreams {
		return s.call.receive()
	}
	if s.taken {
		return nil, io.EOF
	}
	body, s.request, s.taken = s.request, nil, true
	return body, nil
}

func (s *servedStream[In, Out]) SendMsg(m proto.Message) error {
	if s.call.shape == clientStreams {
		s.reply = m
		return nil
	}
	body, err := encodeReply(typed[Out](m, nil))
	if err != nil {
		return err
	}
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	if err := s.call.sendItem(body); err != nil {
		return toError(err)
	}
	s.call.streamed.Add(1)
	return nil
}

// Streamed returns how many messages the handler of ctx has received from its stream or
// sent to it. Code that repeats a function can tell from it whether that is safe.
func Streamed(ctx context.Context) uint64 {
	if c, ok := ctx.Value(servedCall).(*call); ok {
		return c.streamed.Load()
	}
	return 0
}

type receiver[In proto.Message] struct{ s Stream }

func (r receiver[In]) Recv() (In, error) { return typed[In](r.s.RecvMsg()) }

func (r receiver[In]) All() func(yield func(In, error) bool) {
	return func(yield func(In, error) bool) { each(r.Recv, yield) }
}

type sender[Out proto.Message] struct{ s Stream }

func (s sender[Out]) Send(out Out) error { return s.s.SendMsg(out) }
