package cell

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// DefaultTimeout limits a unary or one-way call whose context has no deadline.
const DefaultTimeout = 30 * time.Second

var errClosed = errorf(Canceled, "%w", net.ErrClosed)

// A Conn is a connection to a cell. It connects at the first call, and again
// after a loss. Many goroutines may use one Conn at the same time.
type Conn struct {
	name    string
	rundir  string
	timeout time.Duration
	unary   []UnaryInterceptor
	stream  []StreamClientInterceptor

	life  context.Context // ends at Close
	close context.CancelFunc

	mu      sync.Mutex
	current *attempt
}

// An attempt is one try to connect. All calls that need a socket wait for it.
type attempt struct {
	done   chan struct{} // closed when client or err is set
	client *client
	err    error
}

// An Option configures a [Conn].
type Option func(*Conn)

// WithRundir selects a node by its run directory. Without it a Conn finds the node
// as the cell command does, beginning with $CELL_RUNDIR.
func WithRundir(dir string) Option {
	return func(c *Conn) { c.rundir = dir }
}

// WithDefaultTimeout replaces [DefaultTimeout]. Zero means no limit.
func WithDefaultTimeout(timeout time.Duration) Option {
	return func(c *Conn) { c.timeout = timeout }
}

// Open returns a connection to the cell with this name, such as "greeter" or
// "greeter@node2". It does no I/O; calls report any trouble.
func Open(name string, options ...Option) *Conn {
	c := &Conn{name: name, timeout: DefaultTimeout}
	c.life, c.close = context.WithCancel(context.Background())
	for _, option := range options {
		option(c)
	}
	return c
}

// Close closes the connection. Calls in flight and later calls fail with [Canceled].
func (c *Conn) Close() error {
	c.close()
	return nil
}

// invoke makes a unary or one-way call, and repeats it as the protocol allows.
func (c *Conn) invoke(ctx context.Context, req *request) ([]byte, error) {
	if _, ok := ctx.Deadline(); !ok && c.timeout != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.timeout)
		defer cancel()
	}
	var retries backoff
	for {
		cl, call, err := c.begin(ctx, req, &retries)
		if err != nil {
			return nil, err
		}
		var reply []byte
		if call.oneWay {
			err = cl.flush(call)
		} else if reply, err = call.receive(); err != nil {
			call.abort(err)
		}
		if err == nil {
			return reply, nil
		}
		if err = retries.wait(ctx, c, req, err); err != nil {
			return nil, err
		}
	}
}

// begin sends a request on a socket that still takes calls.
func (c *Conn) begin(ctx context.Context, req *request, retries *backoff) (*client, *call, error) {
	for {
		var call *call
		cl, err := c.client(ctx)
		if err == nil {
			call, err = cl.begin(ctx, req)
		}
		if err == nil {
			return cl, call, nil
		}
		if err = retries.wait(ctx, c, req, err); err != nil {
			return nil, nil, err
		}
	}
}

// client returns the current socket's client. It connects if there is none.
func (c *Conn) client(ctx context.Context) (*client, error) {
	if c.life.Err() != nil {
		return nil, errClosed
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c.mu.Lock()
	if c.current == nil || c.current.isSpent() {
		c.current = &attempt{done: make(chan struct{})}
		go c.run(c.current, wantsRings())
	}
	a := c.current
	c.mu.Unlock()
	if !isClosed(a.done) {
		select {
		case <-a.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return a.client, a.err
}

func (a *attempt) isSpent() bool {
	return isClosed(a.done) && (a.err != nil || isClosed(a.client.stopped))
}

func (a *attempt) finish(cl *client, err error) {
	a.client, a.err = cl, err
	close(a.done)
}

// run connects, and then reads the socket until it ends.
func (c *Conn) run(a *attempt, withRings bool) {
	socket, preface, err := dial(c.rundir, c.name)
	if err != nil {
		a.finish(nil, err)
		return
	}
	defer closeWith(c.life, socket)()
	ours := clientLimits
	ours.takesRings = withRings
	t, err := newTransport(socket, preface, ours)
	if err == errNoRings {
		go c.run(a, false)
		return
	}
	if err != nil {
		a.finish(nil, c.lost(err, retryAlways))
		return
	}
	cl := newClient(t)
	err = cl.readLoop(func() { a.finish(cl, nil) })
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.failLocked(c.lost(err, retryIdempotent))
}

// lost returns the error for calls on a socket that ended with err.
func (c *Conn) lost(err error, r retry) *Error {
	var breach *Error
	switch {
	case c.life.Err() != nil:
		return errClosed
	case errors.As(err, &breach):
		return breach
	case err == io.EOF: // not wrapped: it would look like the good end of a stream
		return errorf(Unavailable, "cell %q closed the connection", c.name).allow(r)
	}
	return errorf(Unavailable, "lost the connection to cell %q: %w", c.name, err).allow(r)
}

// closeWith closes socket when ctx ends or when the result is called.
func closeWith(ctx context.Context, socket io.Closer) context.CancelFunc {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		<-ctx.Done()
		_ = socket.Close()
	}()
	return cancel
}

func isClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}
