package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"cell.internal/cell"

	"celltest/describe"
	pb "celltest/gen/conformance"
)

// A run is the execution of one command.
type run struct {
	*pb.Command
	client     pb.ConformanceClient
	cancelCall context.CancelFunc
	report     pb.Report
}

func execute(client pb.ConformanceClient, command *pb.Command) *pb.Report {
	ctx, cancel := callContext(command)
	defer cancel()
	r := &run{Command: command, client: client, cancelCall: cancel}
	var md cell.Metadata
	named := map[string][]string{}
	for _, each := range command.NamedValues {
		named[each.Name] = append(named[each.Name], string(each.Value))
		ctx = cell.WithMetadata(cell.WithValue(ctx, each.Name, named[each.Name]...), &md)
	}
	var failure *cell.Error
	if err := r.call(ctx); errors.As(err, &failure) {
		r.report.Status = &pb.Status{Code: uint32(failure.Code), Text: failure.Message}
		r.report.Detail = new(pb.Status)
		cell.Detail(err, r.report.Detail)
	} else if err != io.EOF {
		check(err)
	}
	for _, each := range append(md.Headers, md.Trailers...) {
		r.report.Metadata = append(r.report.Metadata, &pb.NamedValue{Name: each.Name, Value: []byte(each.Value)})
	}
	for _, response := range r.report.Responses {
		if response.Values != nil {
			r.report.Descriptions = append(r.report.Descriptions, describe.Values(response.Values))
		}
	}
	return &r.report
}

func callContext(command *pb.Command) (context.Context, context.CancelFunc) {
	ctx := context.Background()
	if b := command.Trace; len(b) > 0 {
		trace := cell.Trace{TraceID: *(*[16]byte)(b), SpanID: *(*[8]byte)(b[16:]), Flags: b[24]}
		ctx = cell.WithTrace(ctx, trace)
	}
	if len(command.IdempotencyKey) > 0 {
		ctx = cell.WithIdempotencyKey(ctx, string(command.IdempotencyKey))
	}
	if command.TimeoutMs > 0 {
		return context.WithTimeout(ctx, time.Duration(command.TimeoutMs)*time.Millisecond)
	}
	return context.WithCancel(ctx)
}

func (r *run) call(ctx context.Context) error {
	switch r.Rpc {
	case pb.Command_RPC_UNARY:
		return r.unary(ctx, r.client.Unary)
	case pb.Command_RPC_IDEMPOTENT:
		return r.unary(ctx, r.client.Idempotent)
	case pb.Command_RPC_NOTIFY, pb.Command_RPC_NOTIFY_ONE_WAY:
		return r.notify(ctx)
	case pb.Command_RPC_DOWNLOAD:
		return r.download(ctx)
	case pb.Command_RPC_UPLOAD:
		return r.upload(ctx)
	case pb.Command_RPC_CONVERSE:
		return r.converse(ctx)
	}
	return fmt.Errorf("unknown RPC %v", r.Rpc)
}

// interrupt takes the steps that a command asks for in mid-call.
func (r *run) interrupt() (err error) {
	if r.Meanwhile != nil {
		_, err = r.client.Unary(context.Background(), r.Meanwhile)
	}
	if r.Cancel {
		r.cancelCall()
	}
	return err
}

// record adds the response to the report, unless there is an error.
func (r *run) record(response *pb.Response, err error) error {
	if err == nil {
		r.report.Responses = append(r.report.Responses, response)
	}
	return err
}

func (r *run) unary(ctx context.Context, call func(context.Context, *pb.Request) (*pb.Response, error)) error {
	responses := make([]*pb.Response, len(r.Requests))
	errs := make([]error, len(r.Requests))
	var calls sync.WaitGroup
	for i := range r.Requests {
		calls.Add(1)
		go func(i int) {
			defer calls.Done()
			responses[i], errs[i] = call(ctx, r.Requests[i])
		}(i)
	}
	err := r.interrupt()
	calls.Wait()
	for i := 0; err == nil && i < len(responses); i++ {
		err = r.record(responses[i], errs[i])
	}
	return err
}

func (r *run) notify(ctx context.Context) (err error) {
	for i := 0; err == nil && i < len(r.Requests); i++ {
		if r.Rpc == pb.Command_RPC_NOTIFY_ONE_WAY {
			err = r.client.NotifyOneWay(ctx, r.Requests[i])
		} else {
			_, err = r.client.Notify(ctx, r.Requests[i])
		}
	}
	return err
}

func (r *run) download(ctx context.Context) error {
	stream, err := r.client.Download(ctx, &pb.Requests{Requests: r.Requests})
	for err == nil {
		if err = r.record(stream.Recv()); err == nil && len(r.report.Responses) == 1 {
			err = r.interrupt()
		}
	}
	return err
}

func (r *run) upload(ctx context.Context) error {
	stream, err := r.client.Upload(ctx)
	if err != nil {
		return err
	}
	for _, request := range r.Requests {
		if err := stream.Send(request); err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		r.report.Sent++
	}
	reply, err := stream.CloseAndRecv()
	r.report.Responses = reply.GetResponses()
	return err
}

func (r *run) converse(ctx context.Context) error {
	stream, err := r.client.Converse(ctx)
	if err != nil {
		return err
	}
	for _, request := range r.Requests {
		if err := stream.Send(request); err != nil {
			return err
		}
		if err := r.record(stream.Recv()); err != nil {
			return err
		}
	}
	stream.CloseSend()
	return r.record(stream.Recv())
}
