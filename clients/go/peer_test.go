package cell

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

type text = *wrapperspb.StringValue

var (
	background = context.Background()
	newText    = wrapperspb.String
	longText   = strings.Repeat("0123456789", 100_000)

	plain      = NewMethod[text, text]("test.Test/Plain", MethodOptions{})
	idempotent = NewMethod[text, text]("cell.greeter.v1.Greeter/Greet", MethodOptions{Idempotent: true})
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func encoded(s string) []byte { return must(proto.Marshal(newText(s))) }

func wantEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}

func errorOf[T any](_ T, err error) error { return err }

// start runs f in the background.
func start(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return result
}

// A mock listens in a temporary run directory, as a node or a host does.
type mock struct {
	t        *testing.T
	dir      string
	listener net.Listener
	limits   limits
}

func newMock(t *testing.T, socket string) *mock {
	dir := must(os.MkdirTemp("", "cell")) // t.TempDir can be too long for a socket
	wantError(t, os.Mkdir(filepath.Join(dir, "cells"), 0o700), nil)
	listener := must(net.Listen("unix", filepath.Join(dir, socket)))
	t.Cleanup(func() {
		listener.Close()
		os.RemoveAll(dir)
	})
	return &mock{t, dir, listener, limits{messageMax: messageMax, callsMax: 1024, window: window}}
}

func (m *mock) open(name string, options ...Option) *Conn {
	conn := Open(name, append(options, WithRundir(m.dir))...)
	m.t.Cleanup(func() { conn.Close() })
	return conn
}

// acceptRaw accepts a connection and says nothing.
func (m *mock) acceptRaw() *peer {
	socket := must(m.listener.Accept())
	m.t.Cleanup(func() { socket.Close() })
	return &peer{socket, m.t, bufio.NewReaderSize(socket, readBufferSize)}
}

func (m *mock) accept() *peer {
	p := m.acceptRaw()
	p.send(m.limits.hello())
	p.expect(kindHello, 0)
	return p
}

// A peer lets a test play the other side, frame by frame.
type peer struct {
	net.Conn
	t  *testing.T
	in *bufio.Reader
}

// send writes all frames at once. The other side may have closed by then.
func (p *peer) send(frames ...frame) {
	var b []byte
	for _, f := range frames {
		b = f.appendTo(b)
	}
	_, _ = p.Write(b)
}

func (p *peer) next() frame { return must(readFrame(p.in)) }

func (p *peer) expect(kind kind, id uint64) frame {
	p.t.Helper()
	f := p.next()
	if f.kind != kind || f.id != id {
		p.t.Fatalf("got %v frame of call %d (%.80q), want %v of %d", f.kind, f.id, f.body, kind, id)
	}
	return f
}

func (p *peer) expectError(id uint64, code Code) string {
	p.t.Helper()
	f := p.expect(kindError, id)
	wantEqual(p.t, Code(f.code), code)
	return string(f.body)
}

func (p *peer) expectClose() {
	p.t.Helper()
	wantError(p.t, errorOf(readFrame(p.in)), io.EOF)
}

// echo expects a request, and replies with its body.
func (p *peer) echo(id uint64) {
	p.t.Helper()
	reply := frame{kind: kindReply, id: id}
	for more := true; more; {
		f := p.expect(kindRequest, id)
		reply.body, more = append(reply.body, f.body...), f.hasMore()
	}
	p.send(fragments(reply)...)
}

func fragments(f frame) (all []frame) {
	for f.total = uint32(len(f.body)); ; {
		rest := f.cut()
		if all = append(all, f); !f.hasMore() {
			return all
		}
		f = rest
	}
}
