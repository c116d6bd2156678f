package cell

import (
	"fmt"
	"net"
	"os"
	"runtime"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

func mustFD(fd, _ uintptr, errno syscall.Errno) int {
	if errno != 0 {
		panic(errno)
	}
	return int(fd)
}

func until(condition func() bool) {
	for !condition() {
		time.Sleep(100 * time.Microsecond)
	}
}

// A ringPeer lets a test play the other side of a ring.
type ringPeer struct {
	*ring
	t   *testing.T
	fds []int // for the side under test
}

func newRingPeer(t *testing.T, side int) *ringPeer {
	const allowSealing, addSeals = 2, 1033
	memfdCreate := map[string]uintptr{"amd64": 319, "arm64": 279}[runtime.GOARCH]
	memfd := mustFD(syscall.Syscall(memfdCreate, uintptr(unsafe.Pointer(new(byte))), allowSealing, 0))
	wantError(t, syscall.Ftruncate(memfd, memfdSize), nil)
	mustFD(syscall.Syscall(syscall.SYS_FCNTL, uintptr(memfd), addSeals, sizeSeals))
	bell := func() int { return mustFD(syscall.Syscall(syscall.SYS_EVENTFD2, 0, syscall.O_NONBLOCK, 0)) }
	ours, theirs := bell(), bell()
	r := must(openRing([]int{must(syscall.Dup(memfd)), ours, theirs}, side))
	t.Cleanup(func() {
		r.close(nil)
		syscall.Close(memfd)
	})
	return &ringPeer{r, t, []int{memfd, theirs, ours}}
}

func (p *ringPeer) send(frames ...frame) {
	for _, f := range frames {
		until(func() bool { return must(p.write(f.appendPadded(nil))) > 0 })
		p.wakePeer()
	}
}

func (p *ringPeer) expect(kind kind, id uint64) frame {
	p.t.Helper()
	until(func() bool { return p.peer.tail.Load() != p.head })
	f, _, err := p.peek()
	wantError(p.t, err, nil)
	wantEqual(p.t, fmt.Sprint(f.kind, f.id), fmt.Sprint(kind, id))
	p.consume(f)
	return f
}

// publish stores any tail.
func (p *ringPeer) publish(tail uint64) {
	p.own.tail.Store(tail)
	p.wakeIf(&p.peer.sleeping)
}

// acceptOffer accepts a client, and answers its offer of rings.
func (m *mock) acceptOffer(code uint32, fds ...int) *peer {
	m.limits.takesRings, m.limits.takesContext = true, true
	p := m.accept()
	answer := frame{kind: kindHello, code: code}
	_, _, err := p.Conn.(*net.UnixConn).WriteMsgUnix(answer.appendTo(nil), syscall.UnixRights(fds...), nil)
	wantError(m.t, err, nil)
	return p
}

func (m *mock) acceptOnRings() (r *ringPeer, lifeline *peer) {
	r = newRingPeer(m.t, serverSide)
	return r, m.acceptOffer(1, r.fds...)
}

var nonsense = map[string]func(*ringPeer){
	"tail far ahead":   func(p *ringPeer) { p.publish(p.tail + ringSize + 8) },
	"tail behind":      func(p *ringPeer) { p.publish(p.tail - 8) },
	"tail not aligned": func(p *ringPeer) { p.publish(p.tail + 33) },
	"half a header":    func(p *ringPeer) { p.publish(p.tail + 16) },
	"half a body":      func(p *ringPeer) { p.publish(p.tail + headerSize) },
	"unknown kind":     func(p *ringPeer) { p.send(frame{kind: 99, id: 1}) },
}

func TestNonsenseInARingEndsOnlyItsConnection(t *testing.T) {
	m, conn := mockCell(t)
	for name, write := range nonsense {
		t.Run(name, func(t *testing.T) {
			result := startEcho(background, plain, conn, "a")
			r, lifeline := m.acceptOnRings()
			reply := frame{kind: kindReply, id: 1, body: r.expect(kindRequest, 1).body}
			copy(r.out, reply.appendTo(nil))
			write(r)
			wantError(t, <-result, Unavailable)
			lifeline.expectClose()
		})
	}
	result := startEcho(background, plain, conn, longText)
	r, _ := m.acceptOnRings()
	r.own.head.Store(1 << 40)
	r.wakeIf(&r.peer.wantsRoom)
	wantError(t, <-result, Unavailable)
}

func TestOnlyCallsThatADeadServerHadNotReadAreRepeated(t *testing.T) {
	m, conn := mockCell(t)
	read := startEcho(background, plain, conn, "a")
	r, lifeline := m.acceptOnRings()
	r.expect(kindRequest, 1)
	unread := startEcho(background, plain, conn, "b")
	until(func() bool { return r.peer.tail.Load() != r.head })
	lifeline.Close()
	wantError(t, <-read, Unavailable)
	m.acceptOffer(0).echo(1)
	wantError(t, <-unread, nil)
}

func TestUsesAStreamIfTheRingsAreMissingOrNotSealed(t *testing.T) {
	file := must(os.Create(t.TempDir() + "/ring"))
	defer file.Close()
	wantError(t, file.Truncate(memfdSize), nil)
	bells := newRingPeer(t, serverSide).fds[1:]
	for _, fds := range [][]int{nil, {int(file.Fd()), bells[0], bells[1]}} {
		m, conn := mockCell(t)
		result := startEcho(background, plain, conn, "a")
		m.acceptOffer(1, fds...).expectClose()
		m.accept().echo(1)
		wantError(t, <-result, nil)
	}
}

func TestRingsTheBellOnlyForAServerThatSleeps(t *testing.T) {
	m, conn := mockCell(t)
	post := func() error { return plain.CallOneWay(background, conn, newText("a")) }
	result := start(post)
	r, _ := m.acceptOnRings()
	wantError(t, <-result, nil)
	r.own.sleeping.Store(1)
	for i := 0; i < 100; i++ {
		wantError(t, post(), nil)
	}
	var count [8]byte
	must(r.bell.Read(count[:]))
	wantEqual(t, le.Uint64(count[:]), 1)
}

func TestCallsGoOnWhileTheBellRings(t *testing.T) {
	m, conn := mockCell(t)
	startEcho(background, plain, conn, "a")
	r, _ := m.acceptOnRings()
	r.expect(kindRequest, 1)
	cl := must(conn.client(background))
	until(func() bool {
		cl.mu.Lock()
		defer cl.mu.Unlock()
		return cl.waiters == 1
	})

	// A full bell that blocks holds the client in its system call.
	must(r.bell.Write(le.AppendUint64(nil, 1<<64-2)))
	wantError(t, syscall.SetNonblock(r.fds[2], false), nil)
	r.own.sleeping.Store(1)
	startEcho(background, plain, conn, "b")
	r.expect(kindRequest, 2)
	until(func() bool { return r.own.sleeping.Load() == 0 })
	startEcho(background, plain, conn, "c")
	r.expect(kindRequest, 3)
	must(r.bell.Read(make([]byte, 8)))
}

func TestTheUserDoesNotLeaveOnARing(t *testing.T) {
	m, conn := mockCell(t)
	ctx := background
	for _, name := range []string{"cell-user", "cell-user-name", "cell-user-email", "a", "cell-grant", "cell-ticket"} {
		ctx = WithValue(ctx, name, "b")
	}
	startEcho(ctx, plain, conn, "Ada")
	r, _ := m.acceptOnRings()
	wantEqual(t, string(r.expect(kindRequest, 1).body), "\x08\x00\x05\x05\x00\x01a\x01\x00b\x0a\x03Ada")
}

func TestPollsOnlyWhileThatPays(t *testing.T) {
	polls := func(onOneCPU bool, wait time.Duration) (n int) {
		w := newWaker()
		for i := 0; i < 10_000; i++ {
			limit := w.limit(onOneCPU)
			if limit > 0 {
				n++
			}
			if limit >= wait {
				w.hit(wait)
				continue
			}
			if limit > 0 {
				w.miss()
			}
			w.waited(wait)
		}
		return n
	}
	wantEqual(t, polls(false, time.Microsecond), 10_000)
	wantEqual(t, polls(true, time.Microsecond), 0)
	wantEqual(t, polls(false, time.Millisecond) < 20, true)
}
