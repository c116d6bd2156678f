// Server is the server of conformance.proto.
package main

import (
	"context"
	"io"
	"log"
	"sync"
	"time"

	"cell.internal/cell"

	"celltest/describe"
	pb "celltest/gen/conformance"
)

type server struct {
	mu       sync.Mutex
	counters map[string]uint64
}

// add adds n to a counter and returns its value.
func (s *server) add(name string, n uint64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counters[name] += n
	return s.counters[name]
}

func (s *server) waitFor(ctx context.Context, name string) error {
	for name != "" && s.add(name, 0) == 0 {
		select {
		case <-time.After(2 * time.Millisecond):
		case <-ctx.Done():
			s.add(name+".cancelled", 1)
			return ctx.Err()
		}
	}
	return nil
}

func callInfo(ctx context.Context) *pb.CallInfo {
	caller, _ := cell.CallerFrom(ctx)
	key, _ := cell.IdempotencyKeyFrom(ctx)
	info := &pb.CallInfo{
		IdempotencyKey: []byte(key), Principal: caller.Principal,
		Cell: caller.Cell, Node: caller.Node, Instance: caller.Instance,
		Uid: caller.UID, Outside: caller.Outside, Owner: caller.Owner,
	}
	info.Tenant, _ = cell.ValueFrom(ctx, "tenant")
	if deadline, ok := ctx.Deadline(); ok {
		info.TimeoutMs = new(uint64(time.Until(deadline).Milliseconds()))
	}
	if trace, ok := cell.TraceFrom(ctx); ok {
		info.Trace = append(append(trace.TraceID[:], trace.SpanID[:]...), trace.Flags)
	}
	return info
}

func (s *server) Unary(ctx context.Context, in *pb.Request) (*pb.Response, error) {
	if in.Increment != "" {
		s.add(in.Increment, 1)
	}
	if err := s.waitFor(ctx, in.WaitFor); err != nil {
		return nil, err
	}
	if in.WaitForDrain {
		<-cell.Draining(ctx)
	}
	if in.Health != nil {
		cell.SetHealth(*in.Health)
	}
	for _, each := range cell.ValuesFrom(ctx) {
		if in.Mirror && (cell.AddHeader(ctx, each.Name, each.Value) != nil ||
			cell.AddTrailer(ctx, "t-"+each.Name, each.Value) != nil) {
			panic("cannot mirror " + each.Name)
		}
	}
	switch {
	case in.Fail != nil:
		return nil, cell.WithDetails(cell.Errorf(cell.Code(in.Fail.Code), "%s", in.Fail.Text), in.Fail)
	case in.Crash != "":
		panic(in.Crash)
	case in.Forward != nil:
		conn := cell.Open(in.Forward.Cell)
		defer conn.Close()
		return pb.NewConformanceClient(conn).Unary(ctx, in.Forward.Request)
	}
	out := &pb.Response{
		Count:   s.add(in.Read, 0),
		Values:  in.Values,
		Padding: make([]byte, in.PaddingBytes),
		Info:    callInfo(ctx),
	}
	if in.Values != nil {
		out.Description = describe.Values(in.Values)
	}
	return out, nil
}

func (s *server) Idempotent(ctx context.Context, in *pb.Request) (*pb.Response, error) {
	return s.Unary(ctx, in)
}

func (s *server) Notify(ctx context.Context, in *pb.Request) (*pb.Empty, error) {
	_, err := s.Unary(ctx, in)
	return &pb.Empty{}, err
}

func (s *server) respond(ctx context.Context, in *pb.Request, out cell.Sender[*pb.Response]) error {
	response, err := s.Unary(ctx, in)
	if err != nil {
		return err
	}
	return out.Send(response)
}

func (s *server) Download(ctx context.Context, in *pb.Requests, out cell.Sender[*pb.Response]) error {
	for _, request := range in.Requests {
		if err := s.respond(ctx, request, out); err != nil {
			return err
		}
	}
	return nil
}

// A collector is a Sender that keeps what it gets.
type collector []*pb.Response

func (c *collector) Send(response *pb.Response) error {
	*c = append(*c, response)
	return nil
}

func (s *server) Upload(ctx context.Context, in cell.Receiver[*pb.Request]) (*pb.Responses, error) {
	var all collector
	err := s.Converse(ctx, in, &all)
	return &pb.Responses{Responses: all}, err
}

func (s *server) Converse(ctx context.Context, in cell.Receiver[*pb.Request], out cell.Sender[*pb.Response]) error {
	for {
		request, err := in.Recv()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := s.respond(ctx, request, out); err != nil {
			return err
		}
	}
}

func main() {
	service := pb.NewConformanceService(&server{counters: map[string]uint64{}})
	if err := cell.Serve(context.Background(), service); err != nil {
		log.Fatal(err)
	}
}
