package host

import (
	"context"
	"time"

	"cell.internal/cell"
)

// A block is one run of a transaction's or a lock's function.
type block struct {
	stream *cell.BidiStream[envelope, envelope]
	// A step or an inner block takes the one item, and puts it back. It is closed at the end.
	turn chan struct{}
}

type (
	blockKey struct{}
	tokenKey struct{}
)

func (b *block) take(ctx context.Context) error {
	if ctx.Err() == nil {
		select {
		case _, isOpen := <-b.turn:
			if !isOpen {
				return errEnded
			}
			return nil
		case <-ctx.Done():
		}
	}
	return ended(ctx)
}

func (b *block) give() { b.turn <- struct{}{} }

// ended returns ctx.Err() as a *cell.Error.
func ended(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return cell.Errorf(cell.CodeOf(err), "%w", err)
	}
	return nil
}

func (b *block) exchange(ctx context.Context, s step) (result, error) {
	in, err := s.encode(ctx)
	if err == nil {
		err = b.stream.Send(in)
	}
	if err != nil {
		return result{}, err
	}
	return decodeResult(b.stream.Recv())
}

// run runs the step in the block of ctx, if that has one.
func (s step) run(ctx context.Context) (result, error) {
	b, ok := ctx.Value(blockKey{}).(*block)
	if !ok {
		return s.runAlone(ctx)
	}
	if err := b.take(ctx); err != nil {
		return result{}, err
	}
	defer b.give()
	return b.exchange(ctx, s)
}

// begin sends the first step. Only this wait ends with ctx, as no lock is held yet.
func (b *block) begin(ctx context.Context, s step) (r result, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		r, err = b.exchange(ctx, s)
	}()
	select {
	case <-done:
		return r, err
	case <-ctx.Done():
		b.stream.Close()
		<-done
		return result{}, ended(ctx)
	}
}

// around runs f inside the block that the step enters, as often as the host asks.
func (s step) around(ctx context.Context, f func(context.Context) error) (err error) {
	var entered result
	outer, isInner := ctx.Value(blockKey{}).(*block)
	if isInner {
		if err = outer.take(ctx); err != nil {
			return err
		}
		defer outer.give()
		entered, err = outer.exchange(ctx, s)
	} else {
		outer = new(block)
		if outer.stream, err = blockMethod.open(); err != nil {
			return err
		}
		defer outer.stream.Close()
		entered, err = outer.begin(ctx, s)
	}
	if s.op != opAtomic {
		ctx = context.WithValue(ctx, tokenKey{}, entered.number)
	}
	for again := err == nil; again; {
		again, err = (&block{outer.stream, make(chan struct{}, 1)}).call(ctx, s.op == opAtomic, f)
	}
	return err
}

// call runs f once and leaves the block, also after a panic.
func (b *block) call(ctx context.Context, isAtomic bool, f func(context.Context) error) (again bool, err error) {
	status := cell.Canceled // after a panic, so that the host asks for no further run
	defer func() {
		<-b.turn
		close(b.turn)
		left, failure := b.exchange(context.Background(), step{op: opLeave, status: status})
		again = left.number != 0
		// Another status means that the error may rest on torn reads.
		if err == nil || isAtomic && failure != nil && cell.CodeOf(failure) != status {
			err = failure
		}
	}()
	b.give()
	err = f(context.WithValue(ctx, blockKey{}, b))
	status = cell.CodeOf(err)
	return false, err
}

// Atomic makes all that f does with its context one transaction, which commits if f
// returns nil. It runs f again if that loses a race. If the handler has used its stream
// meanwhile, it fails with Aborted instead.
func Atomic(ctx context.Context, f func(context.Context) error) error {
	hasRun, streamed := false, uint64(0)
	return step{op: opAtomic}.around(ctx, func(ctx context.Context) error {
		if !hasRun {
			hasRun, streamed = true, cell.Streamed(ctx)
		} else if cell.Streamed(ctx) != streamed {
			return cell.Errorf(cell.Aborted, "the transaction lost a race, and cannot run again: it used a stream")
		}
		if err := f(ctx); err != nil {
			return err
		}
		return ended(ctx)
	})
}

// A Mutex is a lock of the whole mesh.
type Mutex struct {
	Name   string
	Lease  time.Duration // rounded up to seconds; 0 means 10 s
	NoWait bool          // fail with AlreadyExists if another holds it
}

// Do runs f under the lock, which fences the tables that f uses with its context.
func (m Mutex) Do(ctx context.Context, f func(context.Context) error) error {
	return step{op: opMutex, name: m.Name, number: seconds(m.Lease), noWait: m.NoWait}.around(ctx, f)
}

// A Leader chooses one instance of this cell. That leads until it ends or loses its lease.
type Leader struct {
	Lease time.Duration // as in Mutex
}

// Do runs f in the leading instance. Others get FailedPrecondition.
func (l Leader) Do(ctx context.Context, f func(context.Context) error) error {
	return step{op: opLeader, number: seconds(l.Lease)}.around(ctx, f)
}

func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// FencingToken returns the token of the innermost lock of ctx, or 0. It is larger than
// that of every earlier holder.
func FencingToken(ctx context.Context) uint64 {
	token, _ := ctx.Value(tokenKey{}).(uint64)
	return token
}

// CheckLocks fails with Aborted if a lock of ctx may be lost.
func CheckLocks(ctx context.Context) error {
	return errorOf(step{op: opHeld}.run(ctx))
}

func errorOf(_ result, err error) error { return err }
