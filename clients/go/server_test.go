package cell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"
)

var echoHandler = plain.Handle(func(_ context.Context, in text) (text, error) { return in, nil })

func startServe(t *testing.T, handlers ...Handler) (*mock, <-chan error) {
	m := newMock(t, "host.sock")
	t.Setenv("CELL_HOST_SOCKET", m.listener.Addr().String())
	return m, start(func() error {
		return Serve(background, Service{"a", "A", handlers}, Service{"b", "B", nil})
	})
}

func mockHost(t *testing.T, handlers ...Handler) (*peer, <-chan error) {
	m, result := startServe(t, handlers...)
	return m.accept(), result
}

func plainRequest(id uint64, body []byte) frame {
	return frame{kind: kindRequest, id: id, code: plain.hash, body: body, total: uint32(len(body))}
}

func withMetadata(records string) frame {
	f := plainRequest(1, appendSized(nil, []byte(records)))
	f.flags = flagMetadata
	return f
}

func (p *peer) ops(id uint64, name string, body []byte) string {
	method := newMethodInfo("cell.ops.v1.Ops/"+name, MethodOptions{})
	p.send(frame{kind: kindRequest, channel: 2, id: id, code: method.hash, body: body})
	return string(p.expect(kindReply, id).body)
}

func TestServeNeedsAHostAndDistinctMethods(t *testing.T) {
	t.Setenv("CELL_HOST_SOCKET", "")
	service := Service{Handlers: []Handler{echoHandler}}
	wantError(t, Serve(background, service), FailedPrecondition)
	wantError(t, Serve(background, service, service), AlreadyExists)
}

func TestAnswersOps(t *testing.T) {
	p, _ := mockHost(t)
	wantEqual(t, p.ops(1, "Schema", nil), "\x1a\x01a\x1a\x01b\x0a\x02AB")
	wantEqual(t, p.ops(2, "Ping", encoded("x")), "\x0a\x01x")
	SetHealth("ill")
	wantEqual(t, p.ops(3, "Health", nil), "\x12\x03ill")
	SetHealth("")
	wantEqual(t, p.ops(4, "Health", nil), "\x08\x01")

	before, _ := logLevelHook.Load().(func(string))
	defer OnLogLevel(before)
	levels := make(chan string, 2)
	OnLogLevel(func(level string) { levels <- level })
	p.ops(5, "SetLogLevel", encoded("db=debug,warn"))
	wantEqual(t, <-levels, "warn")
}

func TestHandlerFailuresGetTheirCodes(t *testing.T) {
	log.SetOutput(io.Discard)
	defer log.SetOutput(os.Stderr)
	failures := make(chan func() error, 1)
	p, _ := mockHost(t, plain.Handle(func(context.Context, text) (text, error) {
		return newText("\xff"), (<-failures)()
	}))
	for i, c := range []struct {
		code Code
		fail func() error
	}{
		{NotFound, func() error { return fmt.Errorf("a: %w", Errorf(NotFound, "b")) }},
		{Aborted, func() error { return fmt.Errorf("a: %w", Aborted) }},
		{DeadlineExceeded, func() error { return context.DeadlineExceeded }},
		{Unknown, func() error { return io.EOF }},
		{Unknown, func() error { return Errorf(OK, "") }},
		{Internal, func() error { return nil }}, // the reply is not UTF-8
		{Internal, func() error { return (*Error)(nil) }},
		{Internal, func() error { panic(nil) }},
		{Internal, func() error { runtime.Goexit(); return nil }},
	} {
		failures <- c.fail
		p.send(plainRequest(uint64(i+1), nil))
		p.expectError(uint64(i+1), c.code)
	}
	failures <- func() error { return errors.New("\n\xff" + strings.Repeat("é", 200)) }
	p.send(plainRequest(99, nil))
	wantEqual(t, p.expectError(99, Unknown), " \ufffd"+strings.Repeat("é", 117))
}

func TestBadRequestsFailOnlyTheirCall(t *testing.T) {
	p, _ := mockHost(t, echoHandler)
	p.send(fragments(frame{kind: kindRequest, id: 1, code: 1, body: encoded(longText)})...)
	p.expectError(1, Unimplemented)
	p.send(plainRequest(2, []byte{0xff}))
	p.expectError(2, InvalidArgument)
	p.send(fragments(plainRequest(3, make([]byte, serverLimits.messageMax+1)))...)
	p.expectError(3, ResourceExhausted)
	p.send(frame{kind: kindOneWay, id: 4, code: 1}, plainRequest(5, nil))
	p.expect(kindReply, 5)
}

func TestLimitsUnfinishedRequests(t *testing.T) {
	p, _ := mockHost(t, echoHandler)
	body := encoded(longText)
	for id := uint64(1); id <= 9; id++ {
		p.send(fragments(plainRequest(id, body))[0])
	}
	p.expectError(9, ResourceExhausted)
	p.send(frame{kind: kindCancel, id: 1})
	p.expectError(1, Canceled)
	p.send(fragments(plainRequest(10, body))...)
	p.expect(kindReply, 10)
}

func TestHandlerSeesCancelDeadlineAndTheEnd(t *testing.T) {
	seen := make(chan error, 3)
	p, result := mockHost(t, plain.Handle(func(ctx context.Context, _ text) (text, error) {
		<-ctx.Done()
		seen <- ctx.Err()
		return nil, ctx.Err()
	}))
	hurried := plainRequest(3, nil)
	hurried.timeout = time.Millisecond
	p.send(plainRequest(1, nil), plainRequest(2, nil), hurried)
	p.expectError(3, DeadlineExceeded)
	p.send(frame{kind: kindCancel, id: 2})
	p.expectError(2, Canceled)
	must(p.Write([]byte{1})) // the host hangs up within a frame
	p.Close()
	wantError(t, <-result, nil)
	for _, want := range []error{context.DeadlineExceeded, context.Canceled, context.Canceled} {
		wantError(t, <-seen, want)
	}
}

func TestHandlerSeesTheDrainAndStillAnswers(t *testing.T) {
	p, _ := mockHost(t, plain.Handle(func(ctx context.Context, _ text) (text, error) {
		return newText(fmt.Sprint(isClosed(Draining(ctx)), ctx.Err())), nil
	}))
	p.send(plainRequest(1, nil))
	wantEqual(t, p.expect(kindReply, 1).body, encoded("false <nil>"))
	p.ops(2, "Drain", nil)
	p.send(plainRequest(3, nil))
	wantEqual(t, p.expect(kindReply, 3).body, encoded("true <nil>"))
}

func TestHandlerGetsMetadataAndPassesOnOnlyTheTrace(t *testing.T) {
	contexts := make(chan context.Context, 1)
	p, _ := mockHost(t, plain.Handle(func(ctx context.Context, _ text) (text, error) {
		contexts <- ctx
		return nil, nil
	}))
	trace := "\x01\x19\x00abcdefghijklmnopqrstuvwxy"
	p.send(withMetadata("\x09\x00\x00" + trace + "\x02\x03\x00ada\x03\x01\x00k" +
		"\x04\x11\x00\x05\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x00\x05\x01cn2"))
	ctx := <-contexts
	caller, _ := CallerFrom(ctx)
	wantEqual(t, caller, Caller{
		Cell: "c", Node: "n2", Instance: 5, UID: 6, Outside: true, Observer: true, Principal: "ada",
	})
	key, _ := IdempotencyKeyFrom(ctx)
	wantEqual(t, key, "k")
	wantEqual(t, string(must(encodeMetadata(ctx, nil))), "\x1c\x00"+trace)
}

func TestBrokenFramesEndServe(t *testing.T) {
	for name, frames := range map[string][]frame{
		"old id":       {plainRequest(2, nil), plainRequest(1, nil)},
		"unknown id":   {{kind: kindCancel, id: 1}},
		"goaway":       {{kind: kindGoaway}},
		"cut metadata": {withMetadata("\x03\x02\x00k")},
		"tag twice":    {withMetadata("\x03\x01\x00k\x03\x01\x00k")},
		"short trace":  {withMetadata("\x01\x01\x00t")},
		"short caller": {withMetadata("\x04\x0e\x000123456789abc\x01")},
	} {
		t.Run(name, func(t *testing.T) {
			p, result := mockHost(t, echoHandler)
			p.send(frames...)
			wantError(t, <-result, Unavailable)
		})
	}
}

func echoEach(_ context.Context, in Receiver[text], out Sender[text]) (err error) {
	in.All()(func(m text, recvErr error) bool {
		if err = recvErr; err == nil {
			err = out.Send(m)
		}
		return err == nil
	})
	return err
}

// converse sends s many times while it reads the echoes.
func converse(conn *Conn, s string) error {
	const count = 20
	stream := must(idempotent.CallBidiStream(background, conn))
	go func() {
		for i := 0; i < count && stream.Send(newText(s)) == nil; i++ {
		}
		stream.CloseSend()
	}()
	for i := 0; i < count; i++ {
		if m, err := stream.Recv(); err != nil || m.Value != s {
			return fmt.Errorf("item %d is wrong: %v", i, err)
		}
	}
	return errorOf(stream.Recv())
}

func TestManyCallsShareAConnection(t *testing.T) {
	host, _ := startServe(t, echoHandler, idempotent.HandleBidiStream(echoEach))
	m, conn := mockCell(t)
	var calls, streams []<-chan error
	for i := 0; i < 32; i++ {
		s := longText[i : i*i*i*2+i]
		calls = append(calls, startEcho(background, plain, conn, strings.Repeat(s, 10)))
		streams = append(streams, start(func() error { return converse(conn, s) }))
	}
	client, server := m.acceptRaw(), host.acceptRaw()
	go io.Copy(client, server)
	go io.Copy(server, client)
	for i := range calls {
		wantError(t, <-calls[i], nil)
		wantError(t, <-streams[i], io.EOF)
	}
}

func TestCancelWithinAnItemDoesNotWaitForTheHandler(t *testing.T) {
	release := make(chan error)
	defer close(release)
	p, _ := mockHost(t, plain.HandleClientStream(func(context.Context, Receiver[text]) (text, error) {
		return nil, <-release
	}))
	p.send(plainRequest(1, nil), fragments(item(longText))[0], frame{kind: kindCancel, id: 1})
	p.expectError(1, Canceled)
}
