package cell

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// The layout of THE RING in cell-protocol(7).
const (
	ringSize   = 64 << 10
	memfdSize  = 2*ringSize + 4096
	frameAlign = 8

	clientSide = 0
	serverSide = 1

	getSeals  = 1034 // F_GET_SEALS
	sizeSeals = 7    // F_SEAL_SEAL, F_SEAL_SHRINK and F_SEAL_GROW
)

type indices struct {
	tail      atomic.Uint64
	_         [120]byte
	head      atomic.Uint64
	lastID    atomic.Uint64 // of the requests that a loan has taken
	_         [112]byte
	sleeping  atomic.Uint32
	wantsRoom atomic.Uint32
	cpu       atomic.Uint32
	_         [116]byte
}

// A ring is one side of a pair of rings in shared memory. Its owner's lock guards it.
//
// The peer can change that memory at any time. So each index is loaded once and
// checked, and each frame is copied before it is parsed.
type ring struct {
	memory    []byte
	out, in   []byte
	own, peer *indices
	bell      *os.File
	peerBell  int

	tail, peerHead uint64 // of out
	head, peerTail uint64 // of in
	body           []byte // of the last frame
	owesBell       bool   // frames have left since the last look at the peer's flag
	polling        bool   // a goroutine reads the memory without the lock
	ringers        int    // goroutines that use peerBell without the lock
	waker
}

// openRing takes over a memfd, our bell and the peer's bell, also if it fails.
func openRing(fds []int, side int) (*ring, error) {
	memory, err := mapRing(fds)
	if err != nil {
		closeAll(fds)
		return nil, err
	}
	_ = syscall.Close(fds[0])
	sides := (*[2]indices)(unsafe.Pointer(&memory[2*ringSize]))
	return &ring{
		memory: memory,
		out:    memory[side*ringSize:][:ringSize], own: &sides[side],
		in: memory[(1-side)*ringSize:][:ringSize], peer: &sides[1-side],
		bell: os.NewFile(uintptr(fds[1]), "bell"), peerBell: fds[2],
		waker: newWaker(),
	}, nil
}

// mapRing insists on seals. Without them the peer could shrink the file, and crash us.
func mapRing(fds []int) ([]byte, error) {
	if len(fds) != 3 {
		return nil, breach("rings with %d descriptors", len(fds))
	}
	var stat syscall.Stat_t
	seals, _, errno := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fds[0]), getSeals, 0)
	if errno != 0 || seals&sizeSeals != sizeSeals ||
		syscall.Fstat(fds[0], &stat) != nil || stat.Size != memfdSize {
		return nil, breach("rings that are not a sealed memfd of %d bytes", memfdSize)
	}
	return syscall.Mmap(fds[0], 0, memfdSize, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
}

func closeAll(fds []int) {
	for _, fd := range fds {
		_ = syscall.Close(fd)
	}
}

// close frees the ring after watch has returned. It may release mu until a poll or a bell ends.
func (r *ring) close(mu *sync.Mutex) {
	for r.polling || r.ringers > 0 {
		yield(mu)
	}
	_ = syscall.Munmap(r.memory)
	_ = syscall.Close(r.peerBell)
	_ = r.bell.Close()
	r.out, r.in, r.own, r.peer = nil, nil, nil, nil
}

func yield(mu *sync.Mutex) {
	mu.Unlock()
	runtime.Gosched()
	mu.Lock()
}

// sizeInRing returns the bytes that a frame takes whose body has this length.
func sizeInRing(length int) int { return (headerSize + length + frameAlign - 1) &^ (frameAlign - 1) }

// appendPadded appends f as it lies in a ring.
func (f *frame) appendPadded(b []byte) []byte {
	var zeros [frameAlign]byte
	return append(f.appendTo(b), zeros[:-len(f.body)&(frameAlign-1)]...)
}

func (r *ring) loadPeerHead() error {
	head := r.peer.head.Load()
	if head < r.peerHead || head > r.tail || head%frameAlign != 0 {
		return breach("a ring with its head at %d and its tail at %d", head, r.tail)
	}
	r.peerHead = head
	return nil
}

func (r *ring) room() int { return ringSize - int(r.tail-r.peerHead) }

// write publishes as many of the padded frames as fit, and returns their size.
// wakePeer must follow.
func (r *ring) write(frames []byte) (n int, err error) {
	if len(frames) > r.room() {
		if err := r.loadPeerHead(); err != nil {
			return 0, err
		}
	}
	for n < len(frames) {
		end := n + sizeInRing(int(le.Uint32(frames[n:])))
		if end > r.room() {
			break
		}
		n = end
	}
	if n > 0 {
		first := copy(r.out[r.tail%ringSize:], frames[:n])
		copy(r.out, frames[first:n])
		r.tail += uint64(n)
		r.own.tail.Store(r.tail)
		r.owesBell = r.peer.sleeping.Load() != 0
	}
	return n, nil
}

// wakePeer wakes the peer if it sleeps and has frames to read.
func (r *ring) wakePeer() {
	if r.owesBell {
		r.owesBell = false
		r.wakeIf(&r.peer.sleeping)
	}
}

// wakePeerUnlocked is wakePeer, but releases mu for the system call. The woken peer often
// takes our CPU there, and all other goroutines would wait for mu until it sleeps again.
func (r *ring) wakePeerUnlocked(mu *sync.Mutex) {
	owesBell := r.owesBell
	r.owesBell = false
	if owesBell && r.takeFlag(&r.peer.sleeping) {
		r.ringers++
		mu.Unlock()
		r.ringBell()
		mu.Lock()
		r.ringers--
	}
}

func (r *ring) wakeIf(flag *atomic.Uint32) {
	if r.takeFlag(flag) {
		r.ringBell()
	}
}

// takeFlag clears a flag of the peer, and reports whether ringBell must follow.
func (r *ring) takeFlag(flag *atomic.Uint32) bool {
	if flag.Load() == 0 || flag.Swap(0) == 0 {
		return false
	}
	r.hasWokenPeer = true
	return true
}

func (r *ring) ringBell() { _, _ = syscall.Write(r.peerBell, []byte{1, 0, 0, 0, 0, 0, 0, 0}) }

func (r *ring) copyOut(to []byte, index uint64) {
	first := copy(to, r.in[index%ringSize:])
	copy(to[first:], r.in)
}

// peek returns the oldest frame, if there is one. Its body is valid until the next peek.
func (r *ring) peek() (f frame, ok bool, err error) {
	if r.head == r.peerTail {
		if r.peerTail = r.peer.tail.Load(); r.head == r.peerTail {
			return f, false, nil
		}
		r.endWait()
	}
	unread := r.peerTail - r.head
	if unread > ringSize || unread < headerSize || unread%frameAlign != 0 {
		return f, false, breach("a ring with its tail at %d and its head at %d", r.peerTail, r.head)
	}
	var header [headerSize]byte
	r.copyOut(header[:], r.head)
	f, length, err := parseHeader(header[:])
	if err != nil {
		return f, false, err
	}
	if sizeInRing(length) > int(unread) {
		return f, false, breach("%v frame of %d bytes, %d published", f.kind, length, unread)
	}
	if length > cap(r.body) {
		r.body = make([]byte, 2*length)
	}
	f.body = r.body[:length]
	r.copyOut(f.body, r.head+headerSize)
	return f, true, nil
}

// consume steps over the frame that peek has returned.
func (r *ring) consume(f frame) {
	r.head += uint64(sizeInRing(len(f.body)))
	r.own.head.Store(r.head)
	// A peer that is woken for each frame of room would sleep again after each.
	if r.peerTail-r.head <= ringSize/2 {
		r.wakeIf(&r.peer.wantsRoom)
	}
}

// sleep asks the peer to ring the bell at its next frame, or when there is room.
// It returns false if that has come already.
func (r *ring) sleep(wantsRoom bool) bool {
	if r.polling {
		return true // the goroutine that polls does it later
	}
	if r.head != r.peerTail {
		return false
	}
	if wantsRoom {
		r.own.wantsRoom.Store(1)
	}
	r.own.sleeping.Store(1)
	if r.peer.tail.Load() == r.head && (!wantsRoom || r.peer.head.Load() == r.peerHead) {
		return true
	}
	r.stayAwake()
	return false
}

// awaitsRoom reports whether fewer than n bytes are free. The peer then rings the bell for more.
func (r *ring) awaitsRoom(n int) bool {
	lacksRoom := func() bool { return r.room() < n && r.loadPeerHead() == nil && r.room() < n }
	if !lacksRoom() {
		return false
	}
	r.own.wantsRoom.Store(1)
	return lacksRoom()
}

// stayAwake saves the peer the bell. sleep must follow.
func (r *ring) stayAwake() {
	if r.own.sleeping.Load() != 0 {
		r.own.sleeping.Store(0)
	}
}

// watch calls look now, and after each bell or interrupt, until it returns true.
// Go's poller is edge-triggered, so the bell need not be read.
func (r *ring) watch(look func() (done bool)) error {
	raw, err := r.bell.SyscallConn()
	for err == nil {
		err = raw.Read(func(uintptr) bool { return look() })
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		err = r.bell.SetReadDeadline(time.Time{})
	}
	return err
}

// interrupt makes watch look again. It needs no lock.
func (r *ring) interrupt() { _ = r.bell.SetReadDeadline(time.Unix(1, 0)) }
