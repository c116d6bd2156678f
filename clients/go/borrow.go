package cell

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/bits"
	"net"
	"path/filepath"
	"sync"
	"time"
)

// The packets of "Loans" in cell-protocol(7).
const (
	packetLend = iota + 1
	packetRecall
	packetForget
	packetFigures
	packetReturn

	packetHeadSize = 16
	packetMax      = 4096
)

type loanTerms struct {
	Tail, Head, LastID             uint64
	CallsMax, RequestMax, ReplyMax uint64
	Methods                        uint64
}

// figures counts the calls of one method that a loan has answered.
type figures struct {
	bytesIn, bytesOut uint64
	sum, longest      time.Duration
	buckets           [128]uint64
	statuses          [17]uint64
}

func (f *figures) add(took time.Duration, status uint32) {
	bucket := int(took)
	if exponent := bits.Len64(uint64(took)) - 1; exponent >= 2 {
		bucket = 4*exponent + int(took>>(exponent-2)&3)
	}
	if bucket >= len(f.buckets) {
		bucket = len(f.buckets) - 1
	}
	if took > f.longest {
		f.longest = took
	}
	f.sum += took
	f.buckets[bucket]++
	f.statuses[status]++
}

func (f *figures) words(method uint32) []uint64 {
	words := []uint64{uint64(method), f.bytesIn, f.bytesOut, uint64(f.sum), uint64(f.longest)}
	return append(append(words, f.buckets[:]...), f.statuses[:]...)
}

func appendWords(b []byte, words ...uint64) []byte {
	for _, word := range words {
		b = le.AppendUint64(b, word)
	}
	return b
}

// A borrower takes the rings that cell-host lends.
type borrower struct {
	socket   *net.UnixConn
	handlers map[methodKey]*Handler
	loans    sync.Map // by number
}

// borrow offers to serve rings, if the host in dir lends any. It adds Join to handlers.
func borrow(ctx context.Context, dir string, handlers map[methodKey]*Handler) (stop func()) {
	if !wantsRings() {
		return func() {}
	}
	socket, err := net.DialUnix("unixpacket", nil, &net.UnixAddr{Name: filepath.Join(dir, "loans.sock")})
	if err != nil {
		return func() {}
	}
	b := &borrower{socket: socket, handlers: handlers}
	join := newMethodInfo("cell.ops.v1.Ops/Join", MethodOptions{Channel: channelOps})
	handlers[join.methodKey] = &Handler{method: &join, serve: b.join}
	go b.readLoop(ctx)
	return closeWith(ctx, socket)
}

func (b *borrower) readLoop(ctx context.Context) {
	defer b.loans.Range(func(_, l any) bool { l.(*loan).forget(); return true })
	packet := make([]byte, packetMax)
	for {
		n, fds, err := readWithFDs(b.socket, packet)
		if err != nil || n < packetHeadSize {
			return
		}
		kind, number := le.Uint64(packet), le.Uint64(packet[8:])
		switch l := b.find(number); {
		case kind == packetLend:
			if !b.take(ctx, number, packet[packetHeadSize:n], fds) {
				b.report(packetReturn, number, nil)
			}
		case kind == packetRecall && l != nil:
			l.recall()
		case kind == packetForget && l != nil:
			l.forget()
		}
	}
}

func (b *borrower) find(number uint64) *loan {
	found, _ := b.loans.Load(number)
	l, _ := found.(*loan)
	return l
}

// take begins a loan. That fails if the program has run out of descriptors or memory.
func (b *borrower) take(ctx context.Context, number uint64, packet []byte, fds []int) bool {
	l := &loan{from: b, number: number, methods: map[uint32]*lentMethod{}, running: map[uint64]*lentCall{}}
	in := bytes.NewBuffer(packet)
	err := binary.Read(in, le, &l.terms)
	if err != nil || l.terms.Methods > uint64(in.Len()/8) || len(fds) != 4 {
		closeAll(fds)
		return false
	}
	for i := uint64(0); i < l.terms.Methods; i++ {
		hash := le.Uint32(in.Next(8))
		if h := b.handlers[methodKey{hash: hash}]; h != nil && h.shape == unary {
			l.methods[hash] = &lentMethod{Handler: h}
		}
	}
	l.caller = appendSized([]byte{tagCaller}, in.Bytes())
	if l.ring, err = openRing(fds[:3], serverSide); err != nil {
		closeAll(fds[3:])
		return false
	}
	l.ring.tail, l.ring.head, l.ring.peerTail = l.terms.Tail, l.terms.Head, l.terms.Head
	l.lastID, l.relief = l.terms.LastID, l.work
	l.ctx, l.cancel = context.WithCancel(ctx)
	b.loans.Store(number, l)
	go l.serve(fds[3])
	return true
}

// report ignores an error, because the end of the host stream follows.
func (b *borrower) report(kind, number uint64, words []uint64) {
	_, _ = b.socket.Write(appendWords(appendWords(nil, kind, number), words...))
}

// join answers the host's call c with the result of a call that began in a loan.
func (b *borrower) join(ctx context.Context, c *call, request []byte) ([]byte, error) {
	var lent *lentCall
	if len(request) == 16 {
		lent = b.find(le.Uint64(request)).handOver(le.Uint64(request[8:]))
	}
	if lent == nil {
		return nil, errCallEnded
	}
	select {
	case <-lent.done:
	case <-ctx.Done():
		if ctx.Err() == context.Canceled { // else the handler has its own deadline
			_ = lent.life.end(monotonic())
		}
		<-lent.done
	}
	lent.t.mu.Lock()
	defer lent.t.mu.Unlock()
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	c.parts = lent.parts
	if lent.failure != nil {
		return nil, lent.failure
	}
	return lent.reply, nil
}
