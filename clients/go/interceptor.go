package cell

import (
	"context"

	"google.golang.org/protobuf/proto"
)

// CallInfo describes a call to an interceptor.
type CallInfo struct {
	FullMethod    string // such as "cell.greeter.v1.Greeter/Greet"
	ClientStreams bool
	ServerStreams bool
	Idempotent    bool
	OneWay        bool // set only on a client; the reply is nil
}

// A UnaryHandler carries out the rest of a unary call.
type UnaryHandler func(ctx context.Context, in proto.Message) (proto.Message, error)

// A UnaryInterceptor runs around each unary or one-way call of a client or a server.
// It may call next any number of times.
type UnaryInterceptor func(ctx context.Context, info CallInfo, in proto.Message, next UnaryHandler) (proto.Message, error)

// A Stream is one end of a streaming call. An interceptor wraps it to see the messages.
type Stream interface {
	// SendMsg sends a message.
	SendMsg(proto.Message) error
	// RecvMsg waits for the next message. It returns io.EOF after the last one.
	RecvMsg() (proto.Message, error)
}

// A StreamHandler serves the rest of a streaming call.
type StreamHandler func(ctx context.Context, stream Stream) error

// A StreamServerInterceptor runs around the handler of each streaming call.
// A single request or reply passes through the stream, too.
type StreamServerInterceptor func(ctx context.Context, info CallInfo, stream Stream, next StreamHandler) error

// A CallStream is the client's end of a streaming call.
type CallStream interface {
	Stream
	// CloseSend ends the client's messages.
	CloseSend()
	// Close cancels the call, unless it has ended.
	Close()
}

// A Streamer begins a streaming call. The request is nil if the client streams.
type Streamer func(ctx context.Context, in proto.Message) (CallStream, error)

// A StreamClientInterceptor runs around the start of each streaming call.
// It must close a stream that it gets from next and does not pass on.
type StreamClientInterceptor func(ctx context.Context, info CallInfo, in proto.Message, next Streamer) (CallStream, error)

// WithUnaryInterceptors adds interceptors for unary and one-way calls. The first is the outermost.
func WithUnaryInterceptors(interceptors ...UnaryInterceptor) Option {
	return func(c *Conn) { c.unary = append(c.unary, interceptors...) }
}

// WithStreamInterceptors adds interceptors for streaming calls. The first is the outermost.
func WithStreamInterceptors(interceptors ...StreamClientInterceptor) Option {
	return func(c *Conn) { c.stream = append(c.stream, interceptors...) }
}

func (m *methodInfo) callInfo(shape shape, kind kind) CallInfo {
	return CallInfo{m.name, shape&clientStreams != 0, shape&serverStreams != 0, m.idempotent, kind == kindOneWay}
}

func chainUnary(interceptors []UnaryInterceptor, info CallInfo, last UnaryHandler) UnaryHandler {
	if len(interceptors) == 0 {
		return last
	}
	first, next := interceptors[0], chainUnary(interceptors[1:], info, last)
	return func(ctx context.Context, in proto.Message) (proto.Message, error) { return first(ctx, info, in, next) }
}

func chainStream(interceptors []StreamServerInterceptor, info CallInfo, last StreamHandler) StreamHandler {
	if len(interceptors) == 0 {
		return last
	}
	first, next := interceptors[0], chainStream(interceptors[1:], info, last)
	return func(ctx context.Context, stream Stream) error { return first(ctx, info, stream, next) }
}

// typed checks the type of a message that an interceptor may have replaced.
func typed[T proto.Message](m proto.Message, err error) (none T, _ error) {
	if err != nil {
		return none, err
	}
	if t, ok := m.(T); ok {
		return t, nil
	}
	return none, errorf(Internal, "an interceptor passed %T in place of %T", m, none)
}

// intercept makes a unary or one-way call through the interceptors of conn.
func (m *Method[In, Out]) intercept(ctx context.Context, conn *Conn, kind kind, in In) (proto.Message, error) {
	last := func(ctx context.Context, in proto.Message) (proto.Message, error) {
		if _, err := typed[In](in, nil); err != nil {
			return nil, err
		}
		reply, err := m.invoke(ctx, conn, kind, in)
		if err != nil || kind == kindOneWay {
			return nil, m.describe(err)
		}
		return decode[Out](reply, Internal)
	}
	return chainUnary(conn.unary, m.callInfo(unary, kind), last)(ctx, in)
}

// open begins a streaming call through the interceptors.
func (m *Method[In, Out]) open(ctx context.Context, conn *Conn, interceptors []StreamClientInterceptor, shape shape, in proto.Message) (CallStream, error) {
	if len(interceptors) > 0 {
		next := func(ctx context.Context, in proto.Message) (CallStream, error) {
			return m.open(ctx, conn, interceptors[1:], shape, in)
		}
		return interceptors[0](ctx, m.callInfo(shape, kindRequest), in, next)
	}
	if shape == serverStreams {
		if _, err := typed[In](in, nil); err != nil {
			return nil, err
		}
	}
	s, err := m.openStream(ctx, conn, shape, in)
	if err != nil {
		return nil, m.describe(err)
	}
	return callStream[In, Out]{s}, nil
}

// A callStream is the innermost stream of a client.
type callStream[In, Out proto.Message] struct{ s *stream }

func (c callStream[In, Out]) RecvMsg() (proto.Message, error) { return receive[Out](c.s) }
func (c callStream[In, Out]) CloseSend()                      { c.s.closeSend() }
func (c callStream[In, Out]) Close()                          { c.s.cancel() }

func (c callStream[In, Out]) SendMsg(m proto.Message) error {
	if _, err := typed[In](m, nil); err != nil {
		return err
	}
	return c.s.send(m)
}
