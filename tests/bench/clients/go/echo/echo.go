// Package echo has the handler that the Cell server and the gRPC server share.
package echo

import (
	"context"

	"cellbench/bench"
)

// Text returns the text of the reply to a request.
func Text(in *bench.Request) string {
	var letters [8]byte
	for i := range letters {
		letters[i] = 'a' + byte(in.Number>>(4*i)&15)
	}
	return in.Text + string(letters[:])
}

// Server implements bench.proto.
type Server struct{}

// Echo answers with the request's text and number.
func (Server) Echo(_ context.Context, in *bench.Request) (*bench.Reply, error) {
	return &bench.Reply{Text: Text(in)}, nil
}

// Store says how many bytes it got.
func (Server) Store(_ context.Context, in *bench.Blob) (*bench.Stored, error) {
	return &bench.Stored{SizeBytes: uint64(len(in.Data))}, nil
}
