// Client measures Echo over Cell or gRPC. tests/clients/README.md has the contract.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"syscall"
	"time"

	"cell.internal/cell"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"cellbench/bench"
	"cellbench/echo"
)

type echoFunc func(context.Context, *bench.Request) (*bench.Reply, error)

// floor does what any transport must do for a call, and has no transport. The API
// promises the handler no goroutine of its own, and this one never uses its context.
func floor(ctx context.Context, in *bench.Request) (*bench.Reply, error) {
	request, out := new(bench.Request), new(bench.Reply)
	if err := recode(in, request); err != nil {
		return nil, err
	}
	reply, err := echo.Server{}.Echo(ctx, request)
	if err != nil {
		return nil, err
	}
	return out, recode(reply, out)
}

func recode(from, to proto.Message) error {
	body, err := proto.Marshal(from)
	if err != nil {
		return err
	}
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(body, to)
}

func connect(system, target string) echoFunc {
	if system == "floor" {
		return floor
	}
	if system == "cell" {
		return bench.NewBenchClient(cell.Open(target)).Echo
	}
	conn, err := grpc.NewClient("unix:"+target, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	return func(ctx context.Context, in *bench.Request) (*bench.Reply, error) {
		out := new(bench.Reply)
		return out, conn.Invoke(ctx, "/cell.bench.v1.Bench/Echo", in, out)
	}
}

// loop makes calls until end, and returns their latencies.
func loop(call echoFunc, number uint64, end time.Time, paced bool) (latencies []time.Duration) {
	for before := time.Now(); len(latencies) == 0 || before.Before(end); number++ {
		if paced {
			// time.Sleep would round up to a millisecond.
			_ = syscall.Nanosleep(&syscall.Timespec{Nsec: 1e6 - before.UnixNano()%1e6}, nil)
			before = time.Now()
		}
		in := &bench.Request{Text: "0123456789abcdef", Number: number}
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		out, err := call(ctx, in)
		cancel()
		if err != nil || out.Text != echo.Text(in) {
			log.Fatalf("call %d: got %v, %v", number, out, err)
		}
		after := time.Now()
		latencies, before = append(latencies, after.Sub(before)), after
	}
	return latencies
}

func measure(call echoFunc, inFlight int, duration time.Duration) {
	paced := inFlight == 0
	if paced {
		inFlight = 1
	}
	start := time.Now()
	results := make(chan []time.Duration)
	for i := 0; i < inFlight; i++ {
		first := uint64(i) << 24
		go func() { results <- loop(call, first, start.Add(duration), paced) }()
	}
	var all []time.Duration
	for i := 0; i < inFlight; i++ {
		all = append(all, <-results...)
	}
	elapsed := time.Since(start)
	slices.Sort(all)
	fmt.Println(len(all), elapsed.Nanoseconds(), all[len(all)/2].Nanoseconds())
}

func main() {
	if len(os.Args) != 3 || os.Args[1] != "cell" && os.Args[1] != "grpc" && os.Args[1] != "floor" {
		log.Fatal("usage: client cell NAME | client grpc PATH | client floor -")
	}
	call := connect(os.Args[1], os.Args[2])
	for {
		var inFlight, milliseconds int
		if _, err := fmt.Scanln(&inFlight, &milliseconds); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		measure(call, inFlight, time.Duration(milliseconds)*time.Millisecond)
	}
}
