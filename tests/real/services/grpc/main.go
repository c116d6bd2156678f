// Without an argument, this is an ordinary server of grpc-go on $PORT. With an address, it is
// the client that checks each kind of call.
package main

import (
	"context"
	"io"
	"log"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const pieces, pieceBytes = 200, 100000

type server struct {
	pb.UnimplementedTestServiceServer
}

func (server) UnaryCall(ctx context.Context, in *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	values, _ := metadata.FromIncomingContext(ctx)
	if err := grpc.SetTrailer(ctx, metadata.MD{"echo_id": values["echo_id"]}); err != nil {
		return nil, err
	}
	if in.Payload == nil {
		return nil, status.Error(codes.NotFound, "no payload")
	}
	return &pb.SimpleResponse{Payload: in.Payload}, nil
}

func (server) StreamingOutputCall(in *pb.StreamingOutputCallRequest, out pb.TestService_StreamingOutputCallServer) error {
	for range pieces {
		if err := out.Send(&pb.StreamingOutputCallResponse{Payload: in.Payload}); err != nil {
			return err
		}
	}
	return nil
}

func (server) StreamingInputCall(stream pb.TestService_StreamingInputCallServer) error {
	var sum pb.StreamingInputCallResponse
	for {
		in, err := stream.Recv()
		if err == io.EOF {
			return stream.SendAndClose(&sum)
		}
		if err != nil {
			return err
		}
		sum.AggregatedPayloadSize += int32(len(in.Payload.Body))
	}
}

func (server) FullDuplexCall(stream pb.TestService_FullDuplexCallServer) error {
	for {
		in, err := stream.Recv()
		if err == io.EOF {
			return status.Error(codes.Aborted, "the end")
		}
		if err != nil {
			return err
		}
		if err := stream.Send(&pb.StreamingOutputCallResponse{Payload: in.Payload}); err != nil {
			return err
		}
	}
}

func expect(holds bool, claim string, err error) {
	if !holds {
		log.Fatalf("%s: %v", claim, err)
	}
}

func checkUnary(client pb.TestServiceClient, payload *pb.Payload) {
	var trailer metadata.MD
	ctx := metadata.AppendToOutgoingContext(context.Background(), "echo_id", "7")
	reply, err := client.UnaryCall(ctx, &pb.SimpleRequest{Payload: payload}, grpc.Trailer(&trailer))
	expect(err == nil && len(reply.Payload.Body) == pieceBytes, "a unary call", err)
	expect(len(trailer["echo_id"]) == 1 && trailer["echo_id"][0] == "7", "its metadata", nil)
	_, err = client.UnaryCall(ctx, &pb.SimpleRequest{})
	expect(status.Code(err) == codes.NotFound, "an error", err)
	_, err = client.EmptyCall(ctx, &pb.Empty{})
	expect(status.Code(err) == codes.Unimplemented, "an unknown method", err)
}

func checkStreams(client pb.TestServiceClient, payload *pb.Payload) {
	ctx := context.Background()
	down, err := client.StreamingOutputCall(ctx, &pb.StreamingOutputCallRequest{Payload: payload})
	expect(err == nil, "opening a download", err)
	up, err := client.StreamingInputCall(ctx)
	expect(err == nil, "opening an upload", err)
	both, err := client.FullDuplexCall(ctx)
	expect(err == nil, "opening a dialogue", err)
	for range pieces {
		_, err = down.Recv()
		expect(err == nil, "a piece of the download", err)
		err = up.Send(&pb.StreamingInputCallRequest{Payload: payload})
		expect(err == nil, "a piece of the upload", err)
		err = both.Send(&pb.StreamingOutputCallRequest{Payload: payload})
		expect(err == nil, "a question", err)
		answer, err := both.Recv()
		expect(err == nil && len(answer.Payload.Body) == pieceBytes, "its answer", err)
	}
	_, err = down.Recv()
	expect(err == io.EOF, "the end of the download", err)
	sum, err := up.CloseAndRecv()
	expect(err == nil && sum.AggregatedPayloadSize == pieces*pieceBytes, "the upload's sum", err)
	expect(both.CloseSend() == nil, "ending the dialogue", nil)
	_, err = both.Recv()
	expect(status.Code(err) == codes.Aborted, "the dialogue's status", err)
}

func main() {
	if len(os.Args) == 1 {
		listener, err := net.Listen("tcp", ":"+os.Getenv("PORT"))
		expect(err == nil, "listening", err)
		all := grpc.NewServer()
		pb.RegisterTestServiceServer(all, server{})
		log.Fatal(all.Serve(listener))
	}
	conn, err := grpc.NewClient(os.Args[1], grpc.WithNoProxy(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	expect(err == nil, "connecting", err)
	payload := &pb.Payload{Body: make([]byte, pieceBytes)}
	checkUnary(pb.NewTestServiceClient(conn), payload)
	checkStreams(pb.NewTestServiceClient(conn), payload)
}
