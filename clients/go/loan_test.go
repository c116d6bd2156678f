package cell

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// lendTo returns a connection whose ring is served by f, after one call with an empty text.
func lendTo(t *testing.T, f func(context.Context, text) (text, error)) *Conn {
	m, conn := mockCell(t)
	first := startEcho(background, plain, conn, "")
	r, _ := m.acceptOnRings()
	h := plain.Handle(f)
	h.serve = h.bind(new(Server))
	b := &borrower{socket: new(net.UnixConn), handlers: map[methodKey]*Handler{plain.methodKey: &h}}
	terms := appendWords(nil, 0, 0, 0, 8, fragmentMax, fragmentMax, 1, uint64(plain.hash))
	dup := func(i int) int { return must(syscall.Dup(r.fds[i])) }
	wantEqual(t, b.take(background, 1, terms, []int{dup(0), dup(2), dup(1), dup(0)}), true)
	t.Cleanup(b.find(1).forget)
	wantError(t, <-first, nil)
	return conn
}

var allocationsMax = 5.0 // for client and server together

func TestAllocationsOfACallOnARing(t *testing.T) {
	t.Setenv("CELL_WAKE", "sleep")
	conn := lendTo(t, func(_ context.Context, in text) (text, error) { return in, nil })
	ctx, cancel := context.WithTimeout(background, time.Hour)
	defer cancel()
	in := newText("Ada")
	if n := testing.AllocsPerRun(200, func() { must(plain.Call(ctx, conn, in)) }); n > allocationsMax {
		t.Fatalf("%v allocations, limit %v", n, allocationsMax)
	}
}

func TestTheContextOfALentCallEndsWithItsHandler(t *testing.T) {
	contexts := make(chan context.Context, 1)
	lendTo(t, func(ctx context.Context, in text) (text, error) {
		contexts <- ctx
		return in, nil
	})
	ctx := <-contexts
	_, hasDeadline := ctx.Deadline()
	wantEqual(t, hasDeadline, true)
	wantEqual(t, isClosed(ctx.Done()), true)
	wantError(t, ctx.Err(), context.Canceled)
}

func TestRepliesOutlastTheBuffersOfTheirCalls(t *testing.T) {
	conn := lendTo(t, func(_ context.Context, in text) (text, error) { return in, nil })
	var replies []text
	for size := 0; size < 2*bufferSize; size += 37 {
		replies = append(replies, must(plain.Call(background, conn, newText(strings.Repeat(fmt.Sprint(size%10), size)))))
	}
	for i, reply := range replies {
		wantEqual(t, reply.Value, strings.Repeat(fmt.Sprint(i*37%10), i*37))
	}
}

func TestALoanWaitsForRoomInAFullRing(t *testing.T) {
	var served atomic.Int32
	reply := newText(strings.Repeat("x", 400))
	conn := lendTo(t, func(_ context.Context, in text) (text, error) {
		if served.Add(1) == 1 {
			return in, nil
		}
		return reply, nil
	})
	cl := must(conn.client(background))
	var all []*call
	cl.mu.Lock() // so the client reads nothing
	// One call at a time: too many at once would end the loan, and no host takes it back here.
	for server := cl.ring.peer; server.wantsRoom.Load() == 0; {
		answered := server.tail.Load()
		cl.slots <- struct{}{}
		c := cl.newCallFor(background, &request{methodInfo: &plain.methodInfo})
		cl.queueLocked(must(cl.registerLocked(c, c.frame(kindRequest, plain.hash, nil))))
		all = append(all, c)
		cl.ring.wakePeer()
		for server.tail.Load() == answered && server.wantsRoom.Load() == 0 {
			runtime.Gosched()
		}
	}
	cl.mu.Unlock()
	for _, c := range all {
		must(c.receive())
	}
	wantEqual(t, int(served.Load()), len(all)+1)
	wantEqual(t, len(all)*len(reply.Value) > ringSize/2, true)
}
