package cell

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strings"
	"testing"
	"time"
)

func mockCell(t *testing.T, options ...Option) (*mock, *Conn) {
	m := newMock(t, "cells/test.sock")
	return m, m.open("test", options...)
}

// startEcho starts a call that expects its own text back.
func startEcho(ctx context.Context, m *Method[text, text], conn *Conn, s string) <-chan error {
	return start(func() error {
		out, err := m.Call(ctx, conn, newText(s))
		if err == nil && out.Value != s {
			return fmt.Errorf("got %.40q, want %.40q", out.Value, s)
		}
		return err
	})
}

func TestSendsTheBytesOfTheManual(t *testing.T) {
	m, conn := mockCell(t, WithDefaultTimeout(0))
	startEcho(background, idempotent, conn, "Ada")
	p := m.acceptRaw()
	p.send(m.limits.hello())
	want := "1f000000000100000000000000000000000000001f0000000000000000000000" +
		"01000000000100040000000004000000000000000000000000000000000005" +
		"05000000000204000100000000000000e65667b70500000000000000000000000a03416461"
	wantEqual(t, hex.EncodeToString(must(p.in.Peek(len(want)/2))), want)
}

func TestAnOldServerGetsTheKeyAndNoValues(t *testing.T) {
	m, conn := mockCell(t)
	startEcho(WithValue(WithIdempotencyKey(background, "k"), "a", "b"), plain, conn, "Ada")
	wantEqual(t, string(m.accept().expect(kindRequest, 1).body), "\x04\x00\x03\x01\x00k\x0a\x03Ada")
	wantError(t, <-startEcho(WithValue(background, "a B", ""), plain, conn, ""), InvalidArgument)
}

func TestErrorHasCodeMessageAndMethod(t *testing.T) {
	m, conn := mockCell(t)
	result := startEcho(background, idempotent, conn, "")
	p := m.accept()
	if timeout := p.expect(kindRequest, 1).timeout; timeout <= 0 || timeout > DefaultTimeout {
		t.Fatalf("got timeout %v", timeout)
	}
	// The handler's own UNAVAILABLE is an answer, and causes no retry.
	p.send(frame{kind: kindError, id: 1, code: 14, body: []byte("a\nb")})
	var failure *Error
	wantEqual(t, errors.As(<-result, &failure), true)
	wantEqual(t, *failure, Error{Code: Unavailable, Message: "a b", Method: idempotent.name})
}

func TestReassemblesInterleavedReplies(t *testing.T) {
	m, conn := mockCell(t)
	first := startEcho(background, plain, conn, longText)
	p := m.accept()
	for p.expect(kindRequest, 1).hasMore() {
	}
	second := startEcho(background, plain, conn, "x"+longText)
	for p.expect(kindRequest, 2).hasMore() {
	}
	others := fragments(frame{kind: kindReply, id: 2, body: encoded("x" + longText)})
	for i, f := range fragments(frame{kind: kindReply, id: 1, body: encoded(longText)}) {
		p.send(others[i], f)
	}
	wantError(t, <-first, nil)
	wantError(t, <-second, nil)
}

func TestMessagesOverTheLimitFailOnlyTheirCall(t *testing.T) {
	m, conn := mockCell(t)
	m.limits.messageMax = 10
	result := startEcho(background, plain, conn, "123456789")
	p := m.accept()
	wantError(t, <-result, ResourceExhausted)

	result = startEcho(background, plain, conn, "")
	p.expect(kindRequest, 1)
	p.send(frame{kind: kindReply, id: 1, flags: flagMore, total: messageMax + 1, body: []byte{1}})
	wantError(t, <-result, ResourceExhausted)
	p.expect(kindCancel, 1)

	result = startEcho(background, plain, conn, "12345678")
	p.echo(2)
	wantError(t, <-result, nil)
}

func TestCancelledCallHoldsItsSlotUntilItsAnswer(t *testing.T) {
	m, conn := mockCell(t)
	m.limits.callsMax = 1
	ctx, cancel := context.WithCancel(background)
	result := startEcho(ctx, plain, conn, "first")
	p := m.accept()
	p.expect(kindRequest, 1)
	cancel()
	wantError(t, <-result, context.Canceled)
	p.expect(kindCancel, 1)

	ctx, cancel = context.WithTimeout(background, 10*time.Millisecond)
	defer cancel()
	wantError(t, <-startEcho(ctx, plain, conn, "never sent"), DeadlineExceeded)

	result = startEcho(background, plain, conn, "third")
	p.send(frame{kind: kindReply, id: 1})
	p.echo(2)
	wantError(t, <-result, nil)
}

func TestCancelWorksWhileThePeerDoesNotRead(t *testing.T) {
	m, conn := mockCell(t)
	ctx, cancel := context.WithCancel(background)
	result := startEcho(ctx, plain, conn, strings.Repeat(longText, 16))
	p := m.accept()
	f := p.expect(kindRequest, 1)
	cancel()
	wantError(t, <-result, Canceled)
	for f.hasMore() {
		f = p.next()
	}
	wantEqual(t, f.kind, kindCancel)
}

func TestDeadlineWorksBeforeHello(t *testing.T) {
	_, conn := mockCell(t, WithDefaultTimeout(time.Millisecond))
	wantError(t, <-startEcho(background, plain, conn, ""), DeadlineExceeded)
}

func TestGoawayFinishesAcceptedCallsAndMovesTheRest(t *testing.T) {
	m, conn := mockCell(t)
	accepted := startEcho(background, plain, conn, "")
	old := m.accept()
	old.expect(kindRequest, 1)
	moved := startEcho(background, plain, conn, "moved")
	old.expect(kindRequest, 2)
	old.send(frame{kind: kindGoaway, id: math.MaxUint64}, frame{kind: kindGoaway, id: 1})
	m.accept().echo(1)
	wantError(t, <-moved, nil)
	old.send(frame{kind: kindReply, id: 1})
	wantError(t, <-accepted, nil)
	old.expectClose()
}

func TestLossRepeatsOnlyIdempotentCalls(t *testing.T) {
	for name, lose := range map[string]func(*peer){
		"close":  func(p *peer) { p.Close() },
		"goaway": func(p *peer) { p.send(frame{kind: kindGoaway, id: 2, code: 14}) },
	} {
		t.Run(name, func(t *testing.T) {
			m, conn := mockCell(t)
			once := startEcho(background, plain, conn, "once")
			p := m.accept()
			p.expect(kindRequest, 1)
			twice := startEcho(background, idempotent, conn, "twice")
			p.expect(kindRequest, 2)
			lose(p)
			err := <-once
			wantError(t, err, Unavailable)
			wantEqual(t, errors.Is(err, io.EOF), false)
			m.accept().echo(1)
			wantError(t, <-twice, nil)
		})
	}
}

func TestSecondLossEndsACall(t *testing.T) {
	m, conn := mockCell(t)
	result := startEcho(background, idempotent, conn, "poison")
	for _, isTaken := range []bool{false, true, false, true} {
		p := m.accept()
		p.expect(kindRequest, 1)
		if isTaken {
			p.Close()
		} else {
			p.send(frame{kind: kindGoaway})
		}
	}
	wantError(t, <-result, Unavailable)
}

func TestConnectSocketGetsTheNameAndMayRefuse(t *testing.T) {
	m := newMock(t, "connect.sock")
	for _, name := range []string{"test", "test@node2"} {
		conn := m.open(name)
		result := start(func() error { return plain.CallOneWay(background, conn, nil) })
		p := m.acceptRaw()
		wantEqual(t, must(p.in.ReadString('\n')), name+"\n")
		p.send(m.limits.hello(), frame{kind: kindGoaway, code: 7})
		p.Close()
		wantError(t, <-result, PermissionDenied)
	}
}

func TestOneWayCallSurvivesClose(t *testing.T) {
	m, conn := mockCell(t)
	result := start(func() error {
		defer conn.Close()
		return plain.CallOneWay(background, conn, newText(longText))
	})
	p := m.accept()
	for p.expect(kindOneWay, 1).hasMore() {
	}
	p.expectClose()
	wantError(t, <-result, nil)
}

func TestCloseEndsCalls(t *testing.T) {
	m, conn := mockCell(t)
	result := startEcho(background, idempotent, conn, "")
	m.accept().expect(kindRequest, 1)
	conn.Close()
	wantError(t, <-result, Canceled)
	wantError(t, <-startEcho(background, plain, conn, ""), net.ErrClosed)
}

func TestRefusesBadArguments(t *testing.T) {
	m, conn := mockCell(t)
	for _, name := range []string{"", "a/b", "a\nb", "a@", "a@b\n", "1a", strings.Repeat("a", 64)} {
		wantError(t, <-startEcho(background, plain, m.open(name), ""), InvalidArgument)
	}
	for _, key := range []string{"", strings.Repeat("k", 65)} {
		wantError(t, <-startEcho(WithIdempotencyKey(background, key), plain, conn, ""), InvalidArgument)
	}
	wantError(t, <-startEcho(background, plain, conn, "\xff"), InvalidArgument)
	wantError(t, <-startEcho(background, plain, m.open("absent"), ""), Unavailable)
}

func TestBrokenFramesEndTheConnection(t *testing.T) {
	one := []byte{1}
	first := frame{kind: kindReply, id: 1, flags: flagMore, total: 3, body: one}
	for name, frames := range map[string][]frame{
		"unknown kind":   {{kind: 12, id: 1}},
		"unknown flag":   {{kind: kindReply, id: 1, flags: 16}},
		"payload":        {{kind: kindReply, id: 1, flags: 1}},
		"long frame":     {{kind: kindReply, id: 1, body: make([]byte, fragmentMax+1)}},
		"status 0":       {{kind: kindError, id: 1}},
		"no id":          {{kind: kindReply}},
		"unknown id":     {{kind: kindReply, id: 2}},
		"second hello":   {clientLimits.hello()},
		"request":        {{kind: kindRequest, id: 1}},
		"item":           {{kind: kindItem, id: 1}},
		"end":            {{kind: kindEnd, id: 1}},
		"wrong total":    {{kind: kindReply, id: 1, total: 2, body: one}},
		"too few bytes":  {first, {kind: kindReply, id: 1, body: one}},
		"too many bytes": {first, {kind: kindReply, id: 1, body: []byte("abc")}},
		"empty fragment": {first, {kind: kindReply, id: 1, flags: flagMore}},
	} {
		t.Run(name, func(t *testing.T) {
			m, conn := mockCell(t)
			result := startEcho(background, idempotent, conn, "")
			p := m.accept()
			p.expect(kindRequest, 1)
			p.send(frames...)
			wantError(t, <-result, Unavailable)
		})
	}
}

func TestRefusesABadHello(t *testing.T) {
	m, conn := mockCell(t)
	for _, f := range []frame{
		{kind: kindGoaway},
		{kind: kindHello, body: []byte{1, 0}},
		{kind: kindHello, body: make([]byte, helloSize)},
	} {
		result := startEcho(background, plain, conn, "")
		m.acceptRaw().send(f)
		wantError(t, <-result, Unavailable)
	}
}

func TestPartlyWrittenRequestIsRepeated(t *testing.T) {
	m, conn := mockCell(t)
	result := startEcho(background, plain, conn, strings.Repeat(longText, 16))
	p := m.accept()
	p.expect(kindRequest, 1)
	p.Close()
	m.accept().echo(1)
	wantError(t, <-result, nil)
}
