// Prints the descriptors of gRPC's interop service, marked. Its Go module has no .proto files.
package main

import (
	"os"

	testing "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
)

func main() {
	set := &descriptorpb.FileDescriptorSet{File: []*descriptorpb.FileDescriptorProto{
		protodesc.ToFileDescriptorProto(testing.File_grpc_testing_empty_proto),
		protodesc.ToFileDescriptorProto(testing.File_grpc_testing_messages_proto),
		protodesc.ToFileDescriptorProto(testing.File_grpc_testing_test_proto),
	}}
	// option (cell.http.service_rpc) = { public: true };
	mark := protowire.AppendBytes(protowire.AppendTag(nil, 211026, protowire.BytesType), []byte{8, 1})
	service := set.File[2].Service[0]
	service.Options = &descriptorpb.ServiceOptions{}
	service.Options.ProtoReflect().SetUnknown(mark)
	bytes, err := proto.Marshal(set)
	if err != nil {
		panic(err)
	}
	os.Stdout.Write(bytes)
}
