package cell

import (
	"bufio"
	"net"
	"runtime"
	"sync"
	"syscall"
)

const (
	readBufferSize = 128 << 10
	// Senders of messages wait while this many bytes are queued.
	queueMax = 128 << 10
	// Below this many queued bytes the writer lets other senders add theirs first.
	batchMin = 4 << 10
)

// A transport is one socket and its calls. Clients and servers share this part.
//
// One goroutine reads frames and hands them to calls. It never waits for a call or
// for the writer. Senders append frames to a queue, and a second goroutine writes
// the whole queue at once. A call that is alone has nothing to share a write with,
// so it writes by itself and saves the switch.
//
// A client may have a ring, which then carries the frames: see client_ring.go.
type transport struct {
	socket       *net.UnixConn
	raw          syscall.RawConn
	in           *bufio.Reader
	ours, theirs limits
	wakeWriter   signal
	// A sender holds the one token while it sends a body in fragments. This keeps
	// the peer's limits on unfinished bodies. Small frames pass in between.
	fragmenting chan struct{}

	// mu guards the fields below and the state of all calls.
	// Methods whose names end in Locked need it held.
	mu              sync.Mutex
	calls           map[uint64]*call
	lastID          uint64
	waiters         int // goroutines in waitLocked; some may only lack a CPU
	unfinished      int // bodies that are arriving in fragments
	unfinishedBytes int
	closed          bool

	queue    []byte
	queued   uint64        // bytes ever queued
	written  uint64        // bytes that the kernel has taken
	writing  int           // bytes that the writer is writing now
	progress chan struct{} // nil if nobody waits for the writer

	ring       *ring // or nil
	ringErr    error // why the ring has ended
	peerIsGone bool  // its last frames may still be in the ring
}

// A signal wakes one goroutine, now or at its next wait.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// newTransport sends preface and our hello, and waits for the peer's hello.
func newTransport(socket *net.UnixConn, preface string, ours limits) (*transport, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	hello := ours.hello()
	// A peer that refuses us may have closed already. Its reason can still be read.
	_, _ = socket.Write(hello.appendTo([]byte(preface)))
	source := &fdReader{socket: socket, wantsFDs: ours.takesRings}
	defer func() { closeAll(source.take()) }()
	in := bufio.NewReaderSize(source, readBufferSize)
	theirs, err := readHello(in)
	if err != nil {
		return nil, err
	}
	t := &transport{
		socket: socket, raw: raw, in: in, ours: ours, theirs: theirs,
		wakeWriter:  newSignal(),
		fragmenting: make(chan struct{}, 1),
		calls:       make(map[uint64]*call),
	}
	if ours.takesRings && theirs.takesRings {
		if t.ring, err = readRings(in, source); err != nil {
			return nil, err
		}
	}
	if t.ring != nil {
		t.in = nil
		go t.bellLoop()
	} else {
		go t.writeLoop()
	}
	return t, nil
}

func (t *transport) closeLocked() {
	t.closed = true
	t.announceProgressLocked()
	t.wakeWriter.notify()
	_ = t.socket.Close()
}

// readOne waits for a frame and runs handle with the lock held.
func (t *transport) readOne(handle func(frame) error) error {
	f, err := readFrame(t.in)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return handle(f)
}

// queueLocked sends one frame. It never waits.
func (t *transport) queueLocked(f frame) {
	if t.closed {
		return
	}
	if t.ring != nil {
		t.queueInRingLocked(f)
		return
	}
	idle := t.written == t.queued
	t.queue = f.appendTo(t.queue)
	t.queued += uint64(headerSize + len(f.body))
	if idle && len(t.calls) <= 1 && f.kind != kindItem && !f.hasMore() {
		t.tryWriteLocked()
	}
	if len(t.queue) > 0 {
		t.wakeWriter.notify()
	}
}

// tryWriteLocked writes as much as the kernel takes at once. It leaves the rest,
// and any error, to the writer.
func (t *transport) tryWriteLocked() {
	_ = t.raw.Write(func(fd uintptr) bool {
		if n, err := syscall.Write(int(fd), t.queue); err == nil {
			t.queue = append(t.queue[:0], t.queue[n:]...)
			t.written += uint64(n)
		}
		return true
	})
}

func (t *transport) writeLoop() {
	var batch []byte
	for range t.wakeWriter {
		var open bool
		if batch, open = t.swapQueue(batch[:0]); !open {
			return
		}
		if len(batch) == 0 {
			continue
		}
		n, err := t.socket.Write(batch)
		t.wrote(n)
		if err != nil {
			// The reader gets the peer's last frames and then ends the calls.
			_ = t.socket.CloseRead()
			return
		}
	}
}

// swapQueue takes the queued bytes and puts an empty buffer in their place.
func (t *transport) swapQueue(empty []byte) (batch []byte, open bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.queue) > 0 && len(t.queue) < batchMin {
		t.mu.Unlock()
		runtime.Gosched()
		t.mu.Lock()
	}
	batch, t.queue = t.queue, empty
	t.writing = len(batch)
	if len(batch) >= queueMax {
		t.announceProgressLocked()
	}
	return batch, !t.closed
}

func (t *transport) wrote(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.written += uint64(n)
	t.writing = 0
	t.announceProgressLocked()
}

// progressLocked returns a channel that closes when the writer has made progress.
func (t *transport) progressLocked() <-chan struct{} {
	if t.progress == nil {
		t.progress = make(chan struct{})
	}
	return t.progress
}

func (t *transport) announceProgressLocked() {
	if t.progress != nil {
		close(t.progress)
		t.progress = nil
	}
}
