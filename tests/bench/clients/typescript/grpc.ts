// Echo for gRPC. It uses the same protobuf library as Cell, without the runtime's checks.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import type { MethodDefinition } from "@grpc/grpc-js";
import type { Reply, Request } from "./echo.js";
import { ReplySchema, RequestSchema } from "./gen/bench.js";

/** Channelz counts every call, so gRPC is faster without it. */
export const options = { "grpc.enable_channelz": 0 };

export const method: MethodDefinition<Request, Reply> = {
  path: "/cell.bench.v1.Bench/Echo",
  requestStream: false,
  responseStream: false,
  requestSerialize: (init) => Buffer.from(toBinary(RequestSchema, create(RequestSchema, init))),
  requestDeserialize: (bytes) => fromBinary(RequestSchema, bytes),
  responseSerialize: (init) => Buffer.from(toBinary(ReplySchema, create(ReplySchema, init))),
  responseDeserialize: (bytes) => fromBinary(ReplySchema, bytes),
};
