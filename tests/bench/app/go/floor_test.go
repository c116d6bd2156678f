//go:build cell

package main

import (
	"context"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"store/web"
)

func throughCodec[T any](m *T, buffer []byte) (*T, error) {
	encoded, err := proto.MarshalOptions{}.MarshalAppend(buffer, any(m).(proto.Message))
	if err != nil {
		return nil, err
	}
	decoded := new(T)
	return decoded, proto.Unmarshal(encoded, any(decoded).(proto.Message))
}

// withoutTransport adds what any remote call costs: both codecs, and one switch of goroutine.
func withoutTransport[In, Out any](call method[In, Out]) method[In, Out] {
	return func(ctx context.Context, in *In) (*Out, error) {
		buffer := make([]byte, 0, 256)
		in, err := throughCodec(in, buffer)
		if err != nil {
			return nil, err
		}
		out, err := call(ctx, in)
		if err != nil {
			return nil, err
		}
		runtime.Gosched()
		return throughCodec(out, buffer)
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func BenchmarkFloor(b *testing.B) {
	debug.SetGCPercent(gcPercent)
	catalog := newCatalog()
	f := &front{
		product: withoutTransport(catalog.Get),
		cart:    withoutTransport(newCarts().Get),
		suggest: withoutTransport((&recommender{similar: withoutTransport(catalog.Similar)}).Suggest),
		quote:   withoutTransport(shipping{}.Quote),
		convert: withoutTransport(currency{}.Convert),
	}
	b.SetParallelism(64 / runtime.GOMAXPROCS(0))
	before := cpuTime()
	b.RunParallel(func(pages *testing.PB) {
		for pages.Next() {
			page, err := f.Parallel(context.Background(), &web.Request{Product: 5, User: 7, Currency: "EUR"})
			if err == nil {
				_, err = proto.Marshal(page)
			}
			if err != nil {
				b.Error(err)
			}
		}
	})
	b.ReportMetric(float64((cpuTime()-before).Microseconds())/float64(b.N), "CPU-us/page")
}
