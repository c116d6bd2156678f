// grpc-server PATH
import { Server, ServerCredentials, type handleUnaryCall } from "@grpc/grpc-js";
import { echo, type Reply, type Request } from "./echo.js";
import { method, options } from "./grpc.js";

const handler: handleUnaryCall<Request, Reply> = (call, respond) => {
  respond(null, echo(call.request));
};

const server = new Server(options);
server.addService({ echo: method }, { echo: handler });
server.bindAsync(`unix:${process.argv[2]}`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
