// Grpc-server serves Echo with gRPC on a Unix socket, or on a TCP address.
package main

import (
	"context"
	"log"
	"net"
	"net/netip"
	"os"

	"google.golang.org/grpc"

	"cellbench/bench"
	"cellbench/echo"
)

// handleEcho does what a generated gRPC handler does without an interceptor.
func handleEcho(server any, ctx context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	in := new(bench.Request)
	if err := decode(in); err != nil {
		return nil, err
	}
	return server.(bench.BenchServer).Echo(ctx, in)
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: grpc-server PATH|IP:PORT")
	}
	network := "unix"
	if _, err := netip.ParseAddrPort(os.Args[1]); err == nil {
		network = "tcp"
	}
	listener, err := net.Listen(network, os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: "cell.bench.v1.Bench",
		HandlerType: (*bench.BenchServer)(nil),
		Methods:     []grpc.MethodDesc{{MethodName: "Echo", Handler: handleEcho}},
	}, echo.Server{})
	log.Fatal(server.Serve(listener))
}
