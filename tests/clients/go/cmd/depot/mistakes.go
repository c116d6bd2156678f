package main

import (
	"context"

	"cell.internal/cell"
	"cell.internal/cell/host"
	"google.golang.org/protobuf/proto"

	"celltest/gen/depot"
	"celltest/gen/greeter"
)

// The cell of hosted/mistakes.bats.
type mistakes struct {
	greeter.UnimplementedGreeterServer
}

func (mistakes) Greet(ctx context.Context, _ *greeter.Hello) (*greeter.Greeting, error) {
	for _, err := range []error{shelves.Put(ctx, nil), host.Validate(ctx, nil)} {
		if said := outcome(err); said != "3 the message is nil" {
			panic(said)
		}
	}
	packed := must(crates.Insert(ctx, &depot.Crate{})).Packed
	found := must(host.Query[*depot.Text](ctx, "SELECT label AS text FROM crate WHERE packed = $1", packed))
	return &greeter.Greeting{Text: found[0].Text}, nil
}

func (mistakes) GreetAll(ctx context.Context, in cell.Receiver[*greeter.Hello]) (*greeter.Greeting, error) {
	return &greeter.Greeting{}, host.Atomic(ctx, func(inner context.Context) error {
		must(shelves.Get(inner, "race"))
		for hello, err := in.Recv(); err == nil; hello, err = in.Recv() {
			check(put(inner, hello.Name, 0))
			if hello.Name == "lose" {
				check(shelves.Increment(ctx, "load", 1, "race"))
			}
		}
		return nil
	})
}

func sign(ctx context.Context, _ cell.CallInfo, in proto.Message, next cell.UnaryHandler) (proto.Message, error) {
	_, err := next(ctx, in)
	return &greeter.Greeting{Text: "intercepted"}, err
}

func serveMistakes(ctx context.Context) error {
	idle := func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}
	server := host.Server{UnaryInterceptors: []cell.UnaryInterceptor{sign}}
	return server.Work(ctx, idle, greeter.NewGreeterService(mistakes{}))
}
