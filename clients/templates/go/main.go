// The cell @NAME@ serves the methods of @ID@.proto.
package main

import (
	"context"
	"log"
	"strings"
	"sync/atomic"

	"cell.internal/cell"

	"example.com/@NAME@/api"
)

const countMax = 1000

// A server is the state of one instance. Its methods run concurrently.
type server struct {
	replies atomic.Uint64
}

// Echo says the text back, as often as the request asks.
func (s *server) Echo(ctx context.Context, in *api.EchoRequest) (*api.EchoReply, error) {
	count, err := checkedCount(in)
	if err != nil {
		return nil, err
	}
	return s.reply(strings.Repeat(in.Text, count)), nil
}

// EchoMany does the same, with one reply each time.
func (s *server) EchoMany(ctx context.Context, in *api.EchoRequest, out cell.Sender[*api.EchoReply]) error {
	count, err := checkedCount(in)
	if err != nil {
		return err
	}
	for range count {
		if err := out.Send(s.reply(in.Text)); err != nil {
			return err
		}
	}
	return nil
}

func (s *server) reply(text string) *api.EchoReply {
	return &api.EchoReply{Text: text, Number: s.replies.Add(1)}
}

func checkedCount(in *api.EchoRequest) (int, error) {
	switch {
	case in.Text == "":
		return 0, cell.Errorf(cell.InvalidArgument, "there is no text to say")
	case in.Count > countMax:
		return 0, cell.Errorf(cell.InvalidArgument, "%d times, limit %d", in.Count, countMax)
	case in.Count == 0:
		return 1, nil
	}
	return int(in.Count), nil
}

func main() {
	if err := cell.Serve(context.Background(), api.New@SERVICE@Service(&server{})); err != nil {
		log.Fatal(err)
	}
}
