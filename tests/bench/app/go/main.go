//go:build !cell

// The store front in Go. The services have Unix sockets in the current folder.
//
//	app-go all ADDRESS      all six services in one process
//	app-go front ADDRESS    the one that calls the others with gRPC
//	app-go catalog|carts|recommender|shipping|currency
package main

import (
	"context"
	"log"
	"net"
	"net/http"
	"os"
	"runtime/debug"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"store/pb"
)

const (
	// A fixed window saves the pings with which gRPC measures a connection.
	windowBytes = 1 << 20
	// Workers keep their stacks, which a new goroutine for each call would have to grow.
	streamWorkers = 64

	notFound        = codes.NotFound
	invalidArgument = codes.InvalidArgument
)

var errorf = status.Errorf

func dial(service string) *grpc.ClientConn {
	conn, err := grpc.NewClient("unix:"+service+".sock",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithInitialWindowSize(windowBytes), grpc.WithInitialConnWindowSize(windowBytes))
	if err != nil {
		log.Fatal(err)
	}
	return conn
}

func remote[In, Out any](stub func(context.Context, *In, ...grpc.CallOption) (*Out, error)) method[In, Out] {
	return func(ctx context.Context, in *In) (*Out, error) { return stub(ctx, in) }
}

func remoteFront() *front {
	return &front{
		product:  remote(pb.NewCatalogClient(dial("catalog")).Get),
		cart:     remote(pb.NewCartsClient(dial("carts")).Get),
		suggest:  remote(pb.NewRecommenderClient(dial("recommender")).Suggest),
		quote:    remote(pb.NewShippingClient(dial("shipping")).Quote),
		convert:  remote(pb.NewCurrencyClient(dial("currency")).Convert),
		isRemote: true,
	}
}

func localFront() *front {
	catalog := newCatalog()
	return &front{
		product: catalog.Get,
		cart:    newCarts().Get,
		suggest: (&recommender{similar: catalog.Similar}).Suggest,
		quote:   shipping{}.Quote,
		convert: currency{}.Convert,
	}
}

func serveService(name string) error {
	server := grpc.NewServer(grpc.NumStreamWorkers(streamWorkers),
		grpc.InitialWindowSize(windowBytes), grpc.InitialConnWindowSize(windowBytes))
	switch name {
	case "catalog":
		pb.RegisterCatalogServer(server, newCatalog())
	case "carts":
		pb.RegisterCartsServer(server, newCarts())
	case "recommender":
		similar := remote(pb.NewCatalogClient(dial("catalog")).Similar)
		pb.RegisterRecommenderServer(server, &recommender{similar: similar})
	case "shipping":
		pb.RegisterShippingServer(server, shipping{})
	case "currency":
		pb.RegisterCurrencyServer(server, currency{})
	default:
		log.Fatalf("there is no service %q", name)
	}
	listener, err := net.Listen("unix", name+".sock")
	if err != nil {
		return err
	}
	return server.Serve(listener)
}

func main() {
	debug.SetGCPercent(gcPercent)
	switch args := os.Args[1:]; {
	case len(args) == 1:
		log.Fatal(serveService(args[0]))
	case len(args) == 2 && args[0] == "front":
		log.Fatal(http.ListenAndServe(args[1], remoteFront().routes()))
	case len(args) == 2 && args[0] == "all":
		log.Fatal(http.ListenAndServe(args[1], localFront().routes()))
	}
	log.Fatal("usage: app-go all ADDRESS | app-go front ADDRESS | app-go SERVICE")
}
