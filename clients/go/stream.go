package cell

import (
	"io"

	"google.golang.org/protobuf/proto"
)

// A ServerStream is the client's end of a call in which the server streams.
// To release it, read it to its end, close it, or cancel its context.
type ServerStream[Out proto.Message] struct {
	s CallStream
}

// Recv waits for the next message. It returns [io.EOF] when the call has succeeded.
func (s *ServerStream[Out]) Recv() (Out, error) { return typed[Out](s.s.RecvMsg()) }

// All returns an iterator over the messages. If the call fails, the last pair has
// the error. Leaving the loop closes the stream.
func (s *ServerStream[Out]) All() func(yield func(Out, error) bool) {
	return func(yield func(Out, error) bool) {
		defer s.Close()
		each(s.Recv, yield)
	}
}

// Close cancels the call, unless it has ended.
func (s *ServerStream[Out]) Close() { s.s.Close() }

// A ClientStream is the client's end of a call in which the client streams.
// To release it, call CloseAndRecv or Close, or cancel its context.
type ClientStream[In, Out proto.Message] struct {
	s      CallStream
	method *methodInfo
}

// Send sends a message, and waits if the server is behind. It returns the call's
// error if the call has failed, and [io.EOF] if the server has replied already.
func (s *ClientStream[In, Out]) Send(in In) error { return s.s.SendMsg(in) }

// CloseAndRecv ends the client's messages and waits for the reply.
func (s *ClientStream[In, Out]) CloseAndRecv() (Out, error) {
	defer s.Close()
	s.s.CloseSend()
	out, err := typed[Out](s.s.RecvMsg())
	if err == io.EOF {
		err = s.method.describe(errorf(Internal, "the call ended without a reply"))
	}
	return out, err
}

// Close cancels the call, unless it has ended.
func (s *ClientStream[In, Out]) Close() { s.s.Close() }

// A BidiStream is the client's end of a call in which both sides stream.
// One goroutine may send while another one receives.
type BidiStream[In, Out proto.Message] struct {
	ServerStream[Out]
}

// Send sends a message, and waits if the server is behind. It returns the call's
// error if the call has failed, and [io.EOF] if it has succeeded already.
func (s *BidiStream[In, Out]) Send(in In) error { return s.s.SendMsg(in) }

// CloseSend ends the client's messages. The server may go on sending.
func (s *BidiStream[In, Out]) CloseSend() { s.s.CloseSend() }

// each yields the results of recv up to the first error. It leaves out io.EOF.
func each[T any](recv func() (T, error), yield func(T, error) bool) {
	for {
		m, err := recv()
		if err == io.EOF || !yield(m, err) || err != nil {
			return
		}
	}
}
