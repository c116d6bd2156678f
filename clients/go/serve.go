package cell

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// A Service is a set of handlers with their schema. Generated code makes them.
type Service struct {
	Name     string // the full name, such as "cell.greeter.v1.Greeter"
	Schema   string // an encoded google.protobuf.FileDescriptorSet
	Handlers []Handler
}

// Serve makes this program a cell that offers the services. The program must run
// under cell-host(8), and may call Serve once.
//
// Calls run at the same time, each with a context derived from ctx. A panic in
// a handler is logged, and fails only that call.
//
// Serve returns nil when the node has drained the cell, and ctx.Err() if ctx ends
// first. It cancels the handlers that still run, and does not wait for them.
func Serve(ctx context.Context, services ...Service) error {
	return new(Server).Serve(ctx, services...)
}

// A Server serves with interceptors. The first of each list is the outermost.
// They do not see the host's own calls, such as health checks.
type Server struct {
	UnaryInterceptors  []UnaryInterceptor
	StreamInterceptors []StreamServerInterceptor
}

// Draining returns a channel that is closed when the cell begins to drain. The node
// then waits for the calls in flight, so a handler should end a long one.
// The channel is nil unless ctx comes from a handler's context.
func Draining(ctx context.Context) <-chan struct{} {
	draining, _ := ctx.Value(drainNotice).(<-chan struct{})
	return draining
}

// Serve is like the function [Serve].
func (s *Server) Serve(ctx context.Context, services ...Service) error {
	draining, drain := context.WithCancel(context.Background())
	defer drain()
	ctx = context.WithValue(ctx, drainNotice, draining.Done())
	handlers, err := s.handlerTable(services, drain)
	if err != nil {
		return err
	}
	path := os.Getenv("CELL_HOST_SOCKET")
	if path == "" {
		return errorf(FailedPrecondition, "CELL_HOST_SOCKET is not set: this program is a cell; "+
			`put "language = go" in its manifest and start it with "cell run"`)
	}
	defer borrow(ctx, filepath.Dir(path), handlers)()
	socket, err := dialUnix(path)
	if err != nil {
		return errorf(Unavailable, "connecting to cell-host: %w", err)
	}
	defer closeWith(ctx, socket)()
	t, err := newTransport(socket, "", serverLimits)
	if err == nil {
		err = (&server{transport: t, ctx: ctx, handlers: handlers}).readLoop()
	}
	if ctx.Err() != nil || isHangUp(err) {
		return ctx.Err()
	}
	return errorf(Unavailable, "reading from cell-host: %s", toError(err).Message)
}

// isHangUp reports whether the host closed the socket. After a drain that took too
// long, it does so within a frame or with bytes unread.
func isHangUp(err error) bool {
	return err == io.EOF || err == io.ErrUnexpectedEOF || errors.Is(err, syscall.ECONNRESET)
}

func (s *Server) handlerTable(services []Service, drain func()) (map[methodKey]*Handler, error) {
	all := opsHandlers(services, drain)
	for _, service := range services {
		for _, h := range service.Handlers {
			h.serve = h.bind(s)
			all = append(all, h)
		}
	}
	table := make(map[methodKey]*Handler, len(all))
	for i, h := range all {
		if other := table[h.method.methodKey]; other != nil {
			return nil, errorf(AlreadyExists, "the methods %s and %s have the same name or hash",
				other.method.name, h.method.name)
		}
		table[h.method.methodKey] = &all[i]
	}
	return table, nil
}
