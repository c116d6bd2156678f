package cell

import (
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// These are the rules of libcell's wake.c. Some times are longer, as Go wakes more slowly.
const (
	pollMin     = 30 * time.Microsecond
	pollMax     = 60 * time.Microsecond
	waitMax     = 4 * pollMax
	crowdedWait = time.Millisecond // somebody else had the CPU
	waryWaits   = 64
	missesMax   = 3
	skipMin     = 16
	skipMax     = 4096
	probeEvery  = 256

	pollsPerLook = 64 // at the clock
)

var (
	// The number of the system call getcpu. Other processors use no rings.
	sysGetcpu = map[string]uintptr{"amd64": 309, "arm64": 168}[runtime.GOARCH]
	pollers   atomic.Int32
	epoch     = time.Now()
)

func wantsRings() bool { return sysGetcpu != 0 && os.Getenv("CELL_RINGS") != "off" }

// monotonic reads one clock, where time.Now reads two.
func monotonic() time.Duration { return time.Since(epoch) }

// A waker decides how long to poll an empty ring. Polling pays only if the answer
// comes soon and the peer has a CPU of its own.
type waker struct {
	pollersMax   int32         // in the whole program
	average      time.Duration // of recent waits
	misses       int           // polls in vain since the last hit
	skip         int           // waits without a poll after the last miss
	skipLeft     int
	probes       int
	waryLeft     int // waits until we poll through the peer's wake-up again
	hasWokenPeer bool
	waitingSince time.Duration // 0 unless a wait has gone on as a sleep
	cpu          uint32        // ours plus 1; 0 after a sleep
}

func newWaker() waker {
	w := waker{average: pollMin / 2}
	if os.Getenv("CELL_WAKE") != "sleep" {
		w.pollersMax = int32(runtime.GOMAXPROCS(0) / 2)
	}
	return w
}

// limit returns how long to poll now.
func (w *waker) limit(onOneCPU bool) time.Duration {
	hasWokenPeer := w.hasWokenPeer
	w.hasWokenPeer = false
	switch {
	case w.skipLeft > 0:
		w.skipLeft--
		return 0
	case onOneCPU:
		return 0
	case w.average > pollMax:
		if w.probes++; w.probes%probeEvery != 0 {
			return 0
		}
		return pollMax
	case hasWokenPeer && w.waryLeft == 0:
		return waitMax
	case 2*w.average > pollMax:
		return pollMax
	case 2*w.average < pollMin:
		return pollMin
	}
	return 2 * w.average
}

func (w *waker) waited(d time.Duration) {
	if d > crowdedWait {
		w.waryLeft = waryWaits
	} else if w.waryLeft > 0 {
		w.waryLeft--
	}
	if d > waitMax {
		d = waitMax
	}
	w.average += (d - w.average) / 8
}

func (w *waker) hit(after time.Duration) {
	w.misses, w.skip = 0, 0
	w.waited(after)
}

func (w *waker) miss() {
	if w.misses++; w.misses < missesMax {
		return
	}
	if w.skip == 0 {
		w.skip = skipMin
	} else if w.skip < skipMax {
		w.skip *= 2
	}
	w.skipLeft = w.skip
}

// endWait notes that a frame or room has come.
func (w *waker) endWait() {
	if w.waitingSince != 0 {
		d := monotonic() - w.waitingSince
		if d < waitMax {
			d /= 4 // most of it was the two wake-ups
		}
		w.waited(d)
		w.waitingSince, w.cpu = 0, 0
	}
}

// isOnPeersCPU asks the kernel only after a sleep, because a running thread rarely moves.
func (r *ring) isOnPeersCPU() bool {
	if r.cpu == 0 {
		_, _, _ = syscall.RawSyscall(sysGetcpu, uintptr(unsafe.Pointer(&r.cpu)), 0, 0)
		r.cpu++
		r.own.cpu.Store(r.cpu)
	}
	return r.peer.cpu.Load() == r.cpu
}

// poll releases mu and waits for a frame or for wanted room, as long as that pays. It
// reports whether one has come. sleep must follow in the end.
func (r *ring) poll(mu *sync.Mutex, wantsRoom bool) (ready bool) {
	if r.polling || r.waitingSince != 0 {
		return false
	}
	limit, start := r.limit(r.isOnPeersCPU()), monotonic()
	defer pollers.Add(-1)
	if pollers.Add(1) > r.pollersMax || limit == 0 {
		r.waitingSince = start
		return false
	}
	r.polling = true
	r.stayAwake()
	peer, tail, head := r.peer, r.head, r.peerHead
	mu.Unlock()
	waited, ready := pollUntil(start, limit, func() bool {
		return peer.tail.Load() != tail || wantsRoom && peer.head.Load() != head
	})
	mu.Lock()
	r.polling = false
	if ready {
		r.hit(waited)
	} else {
		r.miss()
		r.waitingSince = start
	}
	return ready
}

func pollUntil(start, limit time.Duration, isReady func() bool) (waited time.Duration, ready bool) {
	for ; waited < limit; waited = monotonic() - start {
		for i := 0; i < pollsPerLook; i++ {
			if isReady() {
				return waited, true
			}
		}
	}
	return waited, false
}
