package main

import (
	"context"

	"cell.internal/cell"
	"cell.internal/cell/host"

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

func serveMistakes(ctx context.Context) error {
	return host.Serve(ctx, greeter.NewGreeterService(mistakes{}))
}
