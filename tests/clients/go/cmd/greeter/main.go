// Greeter behaves as cells/greeter does.
package main

import (
	"context"
	"io"
	"log"
	"sync/atomic"
	"time"

	"cell.internal/cell"

	"celltest/gen/greeter"
)

const (
	nameMax      = 256
	countMax     = 1_000_000
	everybodyMax = 4096
)

type server struct {
	greetings atomic.Uint64
}

func checkName(name string) error {
	if name == "" {
		return cell.Errorf(cell.InvalidArgument, "a greeting needs a name")
	}
	if len(name) > nameMax {
		return cell.Errorf(cell.InvalidArgument, "a name of %d bytes, limit %d", len(name), nameMax)
	}
	return nil
}

func nextName(in cell.Receiver[*greeter.Hello]) (string, error) {
	hello, err := in.Recv()
	if err != nil {
		return "", err
	}
	return hello.Name, checkName(hello.Name)
}

func (s *server) greeting(name string) *greeter.Greeting {
	return &greeter.Greeting{Text: "Hello, " + name + "!", Number: s.greetings.Add(1)}
}

func (s *server) Greet(_ context.Context, in *greeter.Hello) (*greeter.Greeting, error) {
	if err := checkName(in.Name); err != nil {
		return nil, err
	}
	return s.greeting(in.Name), nil
}

func (s *server) GreetMany(ctx context.Context, in *greeter.HelloMany, out cell.Sender[*greeter.Greeting]) error {
	if err := checkName(in.Name); err != nil {
		return err
	}
	if in.Count > countMax {
		return cell.Errorf(cell.InvalidArgument, "%d greetings, limit %d", in.Count, countMax)
	}
	for i := uint32(0); i < in.Count; i++ {
		if i > 0 && in.IntervalMs > 0 {
			select {
			case <-time.After(time.Duration(in.IntervalMs) * time.Millisecond):
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if err := out.Send(s.greeting(in.Name)); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) GreetAll(_ context.Context, in cell.Receiver[*greeter.Hello]) (*greeter.Greeting, error) {
	everybody := ""
	for separator := ""; len(everybody) < everybodyMax; separator = ", " {
		name, err := nextName(in)
		switch {
		case err == io.EOF && everybody == "":
			return nil, cell.Errorf(cell.InvalidArgument, "nobody was named")
		case err == io.EOF:
			return s.greeting(everybody), nil
		case err != nil:
			return nil, err
		}
		everybody += separator + name
	}
	return nil, cell.Errorf(cell.ResourceExhausted, "these names do not fit into %d bytes", everybodyMax)
}

func (s *server) GreetEach(_ context.Context, in cell.Receiver[*greeter.Hello], out cell.Sender[*greeter.Greeting]) error {
	for {
		name, err := nextName(in)
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := out.Send(s.greeting(name)); err != nil {
			return err
		}
	}
}

func main() {
	if err := cell.Serve(context.Background(), greeter.NewGreeterService(&server{})); err != nil {
		log.Fatal(err)
	}
}
