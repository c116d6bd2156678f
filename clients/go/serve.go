package cell

import (
	"context"
	"errors"
	"io"
	"os"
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
// Each call runs in its own goroutine, with a context derived from ctx. A panic in
// a handler is logged, and fails only that call.
//
// Serve returns nil when the node has drained the cell, and ctx.Err() if ctx ends
// first. It cancels the handlers that still run, and does not wait for them.
func Serve(ctx context.Context, services ...Service) error {
	handlers, err := handlerTable(services)
	if err != nil {
		return err
	}
	path := os.Getenv("CELL_HOST_SOCKET")
	if path == "" {
		return errorf(FailedPrecondition, "CELL_HOST_SOCKET is not set: this program is a cell; "+
			`put "language = go" in its manifest and start it with "cell run"`)
	}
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

func handlerTable(services []Service) (map[methodKey]*Handler, error) {
	all := opsHandlers(services)
	for _, service := range services {
		all = append(all, service.Handlers...)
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
