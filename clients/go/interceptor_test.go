package cell

import (
	"context"
	"io"
	"testing"

	"google.golang.org/protobuf/proto"
)

// A mark is an interceptor that appends itself to each message.
type mark string

func (k mark) add(m proto.Message) proto.Message {
	if m, _ := m.(text); m != nil {
		return newText(m.Value + string(k))
	}
	return nil
}

func (k mark) unary(ctx context.Context, _ CallInfo, in proto.Message, next UnaryHandler) (proto.Message, error) {
	out, err := next(ctx, k.add(in))
	return k.add(out), err
}

func (k mark) server(ctx context.Context, _ CallInfo, s Stream, next StreamHandler) error {
	return next(ctx, marked{nil, s, k})
}

func (k mark) client(ctx context.Context, _ CallInfo, in proto.Message, next Streamer) (CallStream, error) {
	s, err := next(ctx, k.add(in))
	return marked{s, s, k}, err
}

type marked struct {
	CallStream
	inner Stream
	mark
}

func (s marked) SendMsg(m proto.Message) error { return s.inner.SendMsg(s.add(m)) }

func (s marked) RecvMsg() (proto.Message, error) {
	m, err := s.inner.RecvMsg()
	return s.add(m), err
}

func markingHost(t *testing.T, h Handler) *peer {
	m := newMock(t, "host.sock")
	t.Setenv("CELL_HOST_SOCKET", m.listener.Addr().String())
	s := Server{
		[]UnaryInterceptor{mark("a").unary, mark("b").unary},
		[]StreamServerInterceptor{mark("a").server, mark("b").server},
	}
	go s.Serve(background, Service{Handlers: []Handler{h}})
	return m.accept()
}

func TestServerInterceptorsNestAroundEachShape(t *testing.T) {
	download := func(_ context.Context, in text, out Sender[text]) error { return out.Send(in) }
	upload := func(_ context.Context, in Receiver[text]) (text, error) { return in.Recv() }
	for _, h := range []Handler{
		echoHandler, plain.HandleServerStream(download),
		plain.HandleClientStream(upload), plain.HandleBidiStream(echoEach),
	} {
		p := markingHost(t, h)
		wantEqual(t, p.ops(1, "Ping", nil), "")
		if h.shape&clientStreams == 0 {
			p.send(plainRequest(2, encoded("-")))
		} else {
			p.send(plainRequest(2, nil), frame{kind: kindItem, id: 2, body: encoded("-")})
		}
		wantEqual(t, p.next().body, encoded("-abba"))
	}
}

func TestClientInterceptorsNest(t *testing.T) {
	m, conn := mockCell(t, WithUnaryInterceptors(mark("a").unary, mark("b").unary),
		WithStreamInterceptors(mark("c").client, mark("d").client))
	s, p := startUpload(m, conn)
	wantError(t, s.Send(newText("-")), nil)
	p.send(frame{kind: kindReply, id: 1, body: p.expect(kindItem, 1).body})

	download := must(plain.CallServerStream(background, conn, newText("-")))
	p.send(frame{kind: kindItem, id: 2, body: p.expect(kindRequest, 2).body}, frame{kind: kindEnd, id: 2})
	wantEqual(t, must(download.Recv()).Value, "-cddc")
	wantError(t, errorOf(download.Recv()), io.EOF)
	wantEqual(t, must(s.CloseAndRecv()).Value, "-cddc")

	wantError(t, plain.CallOneWay(background, conn, newText("-")), nil)
	wantEqual(t, p.expect(kindOneWay, 3).body, encoded("-ab"))
	reply := make(chan text, 1)
	go func() { reply <- must(plain.Call(background, conn, newText("-"))) }()
	p.echo(4)
	wantEqual(t, (<-reply).Value, "-abba")
}

func TestAnInterceptorMayRefuseButNotDropTheReply(t *testing.T) {
	refuse := func(_ context.Context, info CallInfo, _ proto.Message, _ UnaryHandler) (proto.Message, error) {
		if info == (CallInfo{FullMethod: idempotent.name, Idempotent: true}) {
			return nil, PermissionDenied
		}
		return nil, nil
	}
	_, conn := mockCell(t, WithUnaryInterceptors(refuse))
	wantError(t, errorOf(idempotent.Call(background, conn, nil)), PermissionDenied)
	wantError(t, errorOf(plain.Call(background, conn, nil)), Internal)
}
