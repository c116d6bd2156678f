package cell

import (
	"errors"
	"io"
	"syscall"
)

// The reader lets other goroutines have the lock after this many frames.
const framesPerTurn = 64

// usesRingLocked reports whether there is a ring that may still be touched.
func (t *transport) usesRingLocked() bool { return t.ring != nil && t.ringErr == nil && !t.closed }

func (t *transport) breakRingLocked(err error) {
	if t.ringErr == nil {
		t.ringErr = err
		t.ring.interrupt()
	}
}

// queueInRingLocked sends a frame. The queue keeps it only while the ring is full.
func (t *transport) queueInRingLocked(f frame) {
	wasFull := len(t.queue) > 0
	t.queue = f.appendPadded(t.queue)
	t.queued += uint64(sizeInRing(len(f.body)))
	if wasFull || !t.usesRingLocked() {
		return
	}
	t.fillRingLocked()
	switch {
	case len(t.queue) > 0:
		t.ring.interrupt() // the reader must wait for room, too
	case len(t.calls) <= 1 && t.waiters == 0 && f.kind != kindItem:
		t.ring.wakePeer()
	case t.ring.owesBell:
		t.wakeWriter.notify()
	}
}

func (t *transport) fillRingLocked() {
	n, err := t.ring.write(t.queue)
	if err != nil {
		t.breakRingLocked(err)
	} else if n > 0 {
		t.queue = append(t.queue[:0], t.queue[n:]...)
		t.written += uint64(n)
		t.announceProgressLocked()
	}
}

// bellLoop wakes the server once for the frames of many senders.
func (t *transport) bellLoop() {
	for open := true; open; {
		<-t.wakeWriter
		t.mu.Lock()
		yield(&t.mu)
		if open = t.usesRingLocked(); open {
			t.ring.wakePeerUnlocked(&t.mu)
		}
		t.mu.Unlock()
	}
}

// turnLocked sends what waits for room, handles some frames, and returns their number.
// It may release the lock before it reads.
func (cl *client) turnLocked() (n int) {
	if cl.usesRingLocked() {
		cl.fillRingLocked()
		cl.ring.wakePeerUnlocked(&cl.mu)
	}
	for ; n < framesPerTurn && cl.usesRingLocked(); n++ {
		f, ok, err := cl.ring.peek()
		if ok {
			cl.ring.consume(f)
			err = cl.onFrameLocked(f)
		}
		if err != nil {
			cl.breakRingLocked(err)
		}
		if !ok {
			break
		}
	}
	return n
}

// isAloneLocked reports whether req will leave at once, as the only call on a ring.
// Such a caller never blocks, so it would starve those that have yet to take their answers.
func (cl *client) isAloneLocked(req *request) bool {
	return cl.usesRingLocked() && len(cl.calls) == 0 && cl.waiters == 0 && len(cl.queue) == 0 &&
		req.kind == kindRequest && req.shape == unary && len(req.body) <= fragmentMax
}

// pollAloneLocked lets such a call read its own answer. That saves two switches of goroutine.
func (cl *client) pollAloneLocked() {
	if cl.usesRingLocked() && cl.ring.poll(&cl.mu, false) {
		cl.turnLocked()
	}
	if cl.usesRingLocked() && !cl.ring.sleep(len(cl.queue) > 0) {
		cl.ring.interrupt()
	}
}

// readRing handles frames until the connection ends, and frees the ring.
func (cl *client) readRing() error {
	go cl.watchLifeline()
	err := cl.ring.watch(cl.onBell)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if err == nil {
		err = io.EOF
	}
	cl.breakRingLocked(err)
	// Calls that a dead server had not read may go to another one.
	if cl.peerIsGone && cl.ring.loadPeerHead() == nil {
		cl.written = cl.ring.peerHead
	}
	cl.ring.close(&cl.mu)
	return cl.ringErr
}

func (cl *client) onBell() (done bool) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for {
		written := cl.written
		n := cl.turnLocked()
		switch {
		case !cl.usesRingLocked(), cl.peerIsGone && n == 0:
			return true
		case cl.written != written:
			cl.ring.endWait()
			yield(&cl.mu)
		case n > 1, n == 1 && len(cl.calls) > 0, cl.peerIsGone:
			yield(&cl.mu) // the callers may send more
		case len(cl.calls) > 0 && cl.waiters <= len(cl.calls) && cl.ring.poll(&cl.mu, len(cl.queue) > 0):
		case cl.ring.sleep(len(cl.queue) > 0):
			return false
		}
	}
}

// watchLifeline waits for the end of the socket, which carries no more bytes.
func (cl *client) watchLifeline() {
	_, err := cl.socket.Read(make([]byte, 1))
	cl.mu.Lock()
	defer cl.mu.Unlock()
	switch {
	case err == io.EOF, errors.Is(err, syscall.ECONNRESET):
		cl.peerIsGone = true
		cl.ring.interrupt()
	case err == nil:
		cl.breakRingLocked(breach("bytes on the lifeline"))
	default:
		cl.breakRingLocked(err)
	}
}
