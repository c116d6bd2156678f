package cell

import (
	"context"
	"sort"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// A loan is a caller's ring that cell-host has lent us. We serve plain calls on it.
// At anything else, even nonsense, we return the ring, and the host deals with it.
//
// A worker takes a request and runs its handler itself, so quick calls need no switch
// of goroutine. Before that, it makes sure that another worker would take the next one.
type loan struct {
	transport // only its lock, its ring and lastID
	from      *borrower
	number    uint64
	terms     loanTerms
	caller    []byte // a metadata record
	methods   map[uint32]*lentMethod
	ctx       context.Context
	cancel    context.CancelFunc

	isOver    atomic.Bool // nothing more is read or written
	running   map[uint64]*lentCall
	hasRelief bool // a worker is about to start
	encoded   []byte
	workers   workers
	relief    func() // work, bound once
}

// A reply that finds no room ends the loan. So a request waits until this much is free.
const replyRoom = 8 << 10

// A worker's buffer holds the request and then the reply, if they fit.
var buffers = sync.Pool{New: func() any { return new([bufferSize]byte) }}

type lentMethod struct {
	*Handler
	figures *figures // nil until a call is answered
}

type lentCall struct {
	call
	loan    *loan
	method  *lentMethod
	request []byte
	outer   handlerContext
	began   time.Duration
	life    lentContext

	// The result, if the host must send it.
	hasEnded bool
	reply    []byte
	failure  *Error
}

// recall ends the loan. It needs no lock.
func (l *loan) recall() {
	l.isOver.Store(true)
	l.ring.interrupt()
}

func (l *loan) forget() {
	l.recall()
	l.cancel()
	l.from.loans.Delete(l.number)
}

// serve starts workers until the loan is over, and then returns the ring. Until then it
// keeps the lifeline open, so the client never repeats a call that we may still take.
func (l *loan) serve(lifeline int) {
	_ = l.ring.watch(func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.relieveLocked()
		return l.isOver.Load()
	})
	l.isOver.Store(true)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.workers.stop()
	l.ring.wakePeer()
	l.ring.close(&l.mu)
	_ = syscall.Close(lifeline)
	for hash, m := range l.methods {
		if m.figures != nil {
			l.from.report(packetFigures, l.number, m.figures.words(hash))
		}
	}
	l.from.report(packetReturn, l.number, l.runningLocked())
}

// runningLocked lists the calls that the host must join.
func (l *loan) runningLocked() (words []uint64) {
	var calls []*lentCall
	for _, c := range l.running {
		calls = append(calls, c)
	}
	sort.Slice(calls, func(i, j int) bool { return calls[i].id < calls[j].id })
	for _, c := range calls {
		var left time.Duration
		if deadline, ok := c.ctx.Deadline(); ok {
			if left = time.Until(deadline); left <= 0 {
				left = 1
			}
		}
		words = append(words, c.id, uint64(c.method.method.hash), uint64(monotonic()-c.began), uint64(left))
	}
	return words
}

// handOver returns a call of a loan that is over, or nil. Its channel done closes at its end.
func (l *loan) handOver(id uint64) *lentCall {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.running[id]
	if c != nil {
		delete(l.running, id)
		if c.done = make(chan struct{}); c.hasEnded {
			close(c.done)
		}
	}
	return c
}

func (l *loan) relieveLocked() {
	if !l.hasRelief && !l.ring.polling && !l.isOver.Load() {
		l.hasRelief = true
		l.workers.start(l.relief)
	}
}

func (l *loan) work() {
	var c *lentCall
	buffer := buffers.Get().(*[bufferSize]byte)
	defer func() {
		buffers.Put(buffer)
		if c != nil { // the handler called runtime.Goexit
			l.ring.interrupt()
		}
	}()
	for c = l.next(true, buffer[:0]); c != nil; c = l.next(false, buffer[:0]) {
		c.method.run(&c.outer, c.request, c)
	}
}

// next returns the next call, or nil if this worker should end. The call borrows buffer.
func (l *loan) next(isRelief bool, buffer []byte) *lentCall {
	l.mu.Lock()
	defer l.mu.Unlock()
	if isRelief {
		l.hasRelief = false
	}
	for !l.isOver.Load() {
		f, ok, err := l.ring.peek()
		// While requests wait, one bell can do for many answers.
		if !ok || !l.hasRelief {
			l.ring.wakePeer()
		}
		switch {
		case err != nil, ok && !l.isPlainLocked(f):
			l.recall()
		case ok && l.ring.awaitsRoom(replyRoom):
			l.ring.wakePeer()
			return nil
		case ok:
			return l.acceptLocked(f, buffer)
		case !isRelief && l.ring.poll(&l.mu, false):
		case l.isOver.Load() || l.ring.sleep(false):
			return nil
		}
	}
	return nil
}

func (l *loan) isPlainLocked(f frame) bool {
	return f.kind == kindRequest && f.channel == 0 && l.methods[f.code] != nil && f.id > l.lastID &&
		!f.hasMore() && int(f.total) == len(f.body) && uint64(f.total) <= l.terms.RequestMax &&
		uint64(len(l.running)) < l.terms.CallsMax && (f.flags&flagMetadata == 0 || hasPlainMetadata(f.body))
}

// hasPlainMetadata allows only a key, and a trace that is not sampled.
func hasPlainMetadata(body []byte) bool {
	records, _, err := cutMetadata(body)
	for len(records) > 0 {
		value, rest, _ := cutSized(records[1:])
		if tag := records[0]; tag != tagIdempotencyKey && (tag != tagTrace || value[traceSize-1]&1 != 0) {
			return false
		}
		records = rest
	}
	return err == nil
}

func (l *loan) acceptLocked(f frame, buffer []byte) *lentCall {
	now := time.Now()
	c := &lentCall{call: call{t: &l.transport, id: f.id}, loan: l, method: l.methods[f.code], began: now.Sub(epoch)}
	// The request is decoded before the reply is encoded, so they can share the buffer.
	request, _, _ := parseMessage(append(buffer, f.body...), f.flags)
	c.request, c.buffer = request.data, buffer
	c.outer = handlerContext{&c.life, &c.call, append(l.caller[:len(l.caller):len(l.caller)], request.metadata...)}
	c.ctx, c.life.parent = &c.life, l.ctx
	if f.timeout > 0 {
		c.life.deadline = now.Add(f.timeout)
	}
	l.running[f.id], l.lastID = c, f.id
	l.ring.own.lastID.Store(f.id)
	l.ring.consume(f)
	if !l.hasRelief && !l.ring.sleep(false) {
		l.relieveLocked()
	}
	return c
}

func (c *lentCall) answer(_ *call, reply []byte, failure *Error) {
	now := monotonic()
	if err := c.life.end(now); err != nil {
		failure = toError(err)
	}
	l := c.loan
	l.mu.Lock()
	defer l.mu.Unlock()
	c.reply, c.failure, c.headed = reply, failure, true
	if f, ok := c.plainAnswerLocked(); ok && l.sendLocked(f) {
		c.countLocked(f, now-c.began)
		delete(l.running, c.id)
		return
	}
	c.reply = append([]byte(nil), reply...) // the worker keeps its buffer
	l.recall()
	if c.hasEnded = true; c.done != nil {
		close(c.done)
	}
}

// plainAnswerLocked returns the answer, if one frame can hold it.
func (c *lentCall) plainAnswerLocked() (f frame, ok bool) {
	f = c.frame(kindReply, 0, c.reply)
	if e := c.failure; e != nil {
		if !e.isPlain() || cleanText(e.Message, errorTextMax) != e.Message {
			return f, false
		}
		f = c.frame(kindError, uint32(e.Code.asFailure()), []byte(e.Message))
	}
	return f, c.parts[partHeaders] == nil && c.parts[partTrailers] == nil &&
		uint64(len(f.body)) <= c.loan.terms.ReplyMax
}

// sendLocked publishes f if there is room. The worker then goes on to next, which rings the bell.
func (l *loan) sendLocked(f frame) bool {
	if l.isOver.Load() {
		return false
	}
	l.ring.stayAwake()
	l.encoded = f.appendPadded(l.encoded[:0])
	n, _ := l.ring.write(l.encoded)
	return n > 0
}

func (c *lentCall) countLocked(answer frame, took time.Duration) {
	m := c.method
	if m.figures == nil {
		m.figures = new(figures)
	}
	m.figures.add(took, answer.code)
	m.figures.bytesIn += uint64(len(c.request))
	m.figures.bytesOut += uint64(len(answer.body))
}
