package cell

import (
	"io"
	"testing"
)

// startStream runs open, and accepts the call that it begins.
func startStream[S any](m *mock, open func() (S, error)) (s S, p *peer) {
	opened := start(func() (err error) {
		s, err = open()
		return err
	})
	p = m.accept()
	p.expect(kindRequest, 1)
	wantError(m.t, <-opened, nil)
	return s, p
}

func startDownload(m *mock, conn *Conn) (*ServerStream[text], *peer) {
	return startStream(m, func() (*ServerStream[text], error) {
		return idempotent.CallServerStream(background, conn, nil)
	})
}

func startUpload(m *mock, conn *Conn) (*ClientStream[text, text], *peer) {
	return startStream(m, func() (*ClientStream[text, text], error) {
		return plain.CallClientStream(background, conn)
	})
}

func item(s string) frame { return frame{kind: kindItem, id: 1, body: encoded(s)} }

func TestSendWaitsForCredit(t *testing.T) {
	m, conn := mockCell(t)
	m.limits.window = 1
	s, p := startUpload(m, conn)
	wantError(t, s.Send(nil), nil)
	p.expect(kindItem, 1)
	sent := start(func() error { return s.Send(nil) })

	// This only pays the debt. Another call passes, and the item still waits.
	p.send(frame{kind: kindCredit, id: 1, code: itemCost - 1})
	other := startEcho(background, plain, conn, "")
	p.echo(2)
	wantError(t, <-other, nil)
	wantEqual(t, len(sent), 0)

	p.send(frame{kind: kindCredit, id: 1, code: 1})
	p.expect(kindItem, 1)
	wantError(t, <-sent, nil)
}

func TestEarlyReplyStopsTheSender(t *testing.T) {
	m, conn := mockCell(t)
	m.limits.window = 0
	s, p := startUpload(m, conn)
	p.send(frame{kind: kindReply, id: 1, body: encoded("enough")})
	wantError(t, s.Send(nil), io.EOF)
	wantEqual(t, must(s.CloseAndRecv()).Value, "enough")
	wantError(t, s.Send(nil), FailedPrecondition)
}

func TestRecvGrantsCredit(t *testing.T) {
	s, p := startDownload(mockCell(t))
	p.send(fragments(item(longText))...)
	must(s.Recv())
	wantEqual(t, int(p.expect(kindCredit, 1).code), len(encoded(longText))+itemCost)
	p.send(frame{kind: kindEnd, id: 1})
	wantError(t, errorOf(s.Recv()), io.EOF)
	wantError(t, errorOf(s.Recv()), io.EOF)
}

func TestItemWithoutCreditEndsTheConnection(t *testing.T) {
	_, p := startDownload(mockCell(t))
	p.send(append(fragments(item(longText)), item(""))...)
	p.expectClose()
}

func TestStreamIsRepeatedOnlyBeforeItsFirstItem(t *testing.T) {
	m, conn := mockCell(t)
	s, p := startDownload(m, conn)
	p.Close()
	first := start(func() error { return errorOf(s.Recv()) })
	p = m.accept()
	p.expect(kindRequest, 1)
	p.send(item("a"))
	p.Close()
	wantError(t, <-first, nil)
	wantError(t, errorOf(s.Recv()), Unavailable)
}

func TestBadItemCancelsTheCall(t *testing.T) {
	s, p := startDownload(mockCell(t))
	p.send(frame{kind: kindItem, id: 1, body: []byte{0xff}})
	wantError(t, errorOf(s.Recv()), Internal)
	p.expect(kindCancel, 1)
}

func TestStreamThatWasNotTakenIsReplayed(t *testing.T) {
	m, conn := mockCell(t)
	m.limits.window = 1
	s, p := startStream(m, func() (*BidiStream[text, text], error) {
		return plain.CallBidiStream(background, conn)
	})
	received := start(func() error { return errorOf(s.Recv()) })
	sent := start(func() error {
		defer s.CloseSend()
		_ = s.Send(newText("a"))
		return s.Send(newText("b"))
	})
	p.expect(kindItem, 1)
	m.limits.window = window
	// The first goaway finds a sender that waits, the second one a closed stream.
	for i := 0; i < 2; i++ {
		p.send(frame{kind: kindGoaway})
		p = m.accept()
		p.expect(kindRequest, 1)
		wantEqual(t, p.expect(kindItem, 1).body, encoded("a"))
		wantEqual(t, p.expect(kindItem, 1).body, encoded("b"))
		p.expect(kindEnd, 1)
	}
	p.send(item("c"))
	wantError(t, <-sent, nil)
	wantError(t, <-received, nil)
}
