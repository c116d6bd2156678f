package cell

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"
)

// A stream is the untyped part of a client's streams. It keeps the items that it has
// sent until the server shows that it took the call, so that it can repeat the call.
// Credit is such a sign, so the window limits these items.
type stream struct {
	ctx    context.Context
	cancel context.CancelFunc
	conn   *Conn
	req    request

	sendMu  sync.Mutex // held by the one sender
	recvMu  sync.Mutex // held by the one receiver
	recvErr error

	mu         sync.Mutex // guards the fields below
	call       *call
	sent       [][]byte
	sendClosed bool // written with sendMu held, too
	retries    backoff
	retryErr   error // why the retries ended
}

func (m *methodInfo) openStream(ctx context.Context, conn *Conn, shape shape, in proto.Message) (*stream, error) {
	s := &stream{conn: conn, req: request{methodInfo: m, kind: kindRequest, shape: shape}}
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
		err = s.sendItem(body)
	}
	return s.req.describe(err)
}

func (s *stream) sendItem(body []byte) error {
	for {
		c := s.current()
		if err := c.sendItem(body); err != nil {
			if err = s.repeat(c, err); err != nil {
				return err
			}
		} else if s.keep(c, body) {
			return nil
		}
	}
}

// keep notes that body went to c. It returns false if a retry has replaced c meanwhile.
func (s *stream) keep(c *call, body []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.call != c:
		return false
	case c.answered.Load():
		s.sent = nil
	default:
		s.sent = append(s.sent, body)
	}
	return true
}

func (s *stream) closeSend() {
	s.sendMu.Lock()
	defer s.sendMu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.sendClosed {
		s.sendClosed = true
		s.call.sendEnd()
	}
}

func (s *stream) current() *call {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.call
}

// repeat replaces a call that failed with err, if the protocol allows it.
// The sender and the receiver may both report the same failure.
func (s *stream) repeat(failed *call, err error) error {
	if failed.answered.Load() || !mayRetry(&s.req, err) {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.call == failed && s.retryErr == nil {
		if s.retryErr = s.retries.wait(s.ctx, s.conn, &s.req, err); s.retryErr == nil {
			s.retryErr = s.replay()
		}
	}
	return s.retryErr
}

// replay begins a new call and sends all that the old one got.
func (s *stream) replay() error {
	if err := s.begin(); err != nil {
		return err
	}
	for _, body := range s.sent {
		if err := s.call.sendItem(body); err != nil {
			s.call.abort(err) // the next Send or Recv finds the error
			break
		}
	}
	if s.sendClosed {
		s.call.sendEnd()
	}
	return nil
}

func (s *stream) next() ([]byte, error) {
	for {
		c := s.current()
		body, err := c.receive()
		if err == nil {
			return body, nil
		}
		if err = s.repeat(c, err); err != nil {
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
