// The conformance client. See conformance.proto.
import { PassThrough } from "node:stream";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { CellError, type CallOptions } from "cell-runtime";
import { CommandRpc, CommandSchema, NamedValueSchema } from "./gen/conformance.js";
import { ReportSchema, StatusSchema } from "./gen/conformance.js";
import type { Command, ConformanceClient, Report, Request } from "./gen/conformance.js";
import { clientOf, describe } from "./shared.js";

interface Job {
  client: ConformanceClient;
  requests: Request[];
  options: CallOptions;
  report: Report;
  /** Performs Command.meanwhile and Command.cancel. */
  interrupt: () => Promise<void>;
}

async function unary(job: Job, method: "unary" | "idempotent"): Promise<void> {
  const results = Promise.allSettled(
    job.requests.map((request) => job.client[method](request, job.options)),
  );
  await job.interrupt();
  for (const result of await results) {
    if (result.status === "rejected") throw result.reason;
    job.report.responses.push(result.value);
  }
}

async function notify(job: Job, method: "notify" | "notifyOneWay"): Promise<void> {
  for (const request of job.requests) await job.client[method](request, job.options);
}

async function download({ client, requests, options, report, interrupt }: Job): Promise<void> {
  for await (const response of client.download({ requests }, options)) {
    if (report.responses.push(response) === 1) await interrupt();
  }
}

async function upload({ client, requests, options, report }: Job): Promise<void> {
  function* counted(): Generator<Request> {
    for (const request of requests) {
      report.sent++;
      yield request;
    }
  }
  report.responses = (await client.upload(counted(), options)).responses;
}

async function converse({ client, requests, options, report }: Job): Promise<void> {
  const outgoing = new PassThrough({ objectMode: true });
  const sendNext = (): unknown =>
    requests.length > 0 ? outgoing.write(requests.shift()) : outgoing.end();
  sendNext();
  for await (const response of client.converse(outgoing, options)) {
    report.responses.push(response);
    sendNext();
  }
}

function call(rpc: CommandRpc, job: Job): Promise<void> {
  switch (rpc) {
    case CommandRpc.UNARY:
      return unary(job, "unary");
    case CommandRpc.IDEMPOTENT:
      return unary(job, "idempotent");
    case CommandRpc.NOTIFY:
      return notify(job, "notify");
    case CommandRpc.NOTIFY_ONE_WAY:
      return notify(job, "notifyOneWay");
    case CommandRpc.DOWNLOAD:
      return download(job);
    case CommandRpc.UPLOAD:
      return upload(job);
    case CommandRpc.CONVERSE:
      return converse(job);
    default:
      throw new Error(`unknown rpc ${rpc}`);
  }
}

function optionsOf(command: Command, signal: AbortSignal): CallOptions {
  const trace = Buffer.from(command.trace);
  const ids = { traceId: trace.toString("hex", 0, 16), spanId: trace.toString("hex", 16, 24) };
  const values: Record<string, Uint8Array[]> = {};
  for (const { name, value } of command.namedValues) (values[name] ??= []).push(value);
  return {
    signal,
    values,
    timeoutMs: command.timeoutMs || undefined,
    trace: trace.length > 0 ? { ...ids, traceFlags: trace.readUInt8(24) } : undefined,
    idempotencyKey: command.idempotencyKey.length > 0 ? command.idempotencyKey : undefined,
  };
}

async function execute(command: Command): Promise<Report> {
  const report = create(ReportSchema);
  const controller = new AbortController();
  const reply: NonNullable<CallOptions["reply"]> = {};
  try {
    const client = clientOf(command.cell);
    const options = { ...optionsOf(command, controller.signal), reply };
    const interrupt = async (): Promise<void> => {
      if (command.meanwhile) await client.unary(command.meanwhile);
      if (command.cancel) controller.abort();
    };
    await call(command.rpc, { client, requests: command.requests, options, report, interrupt });
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    report.status = create(StatusSchema, { code: error.status, text: error.message });
    const detail = error.details.find(([name]) => name === StatusSchema.typeName);
    if (detail) report.detail = fromBinary(StatusSchema, detail[1]);
  }
  for (const [name, value] of [...(reply.headers ?? []), ...(reply.trailers ?? [])])
    report.metadata.push(create(NamedValueSchema, { name, value }));
  report.descriptions = report.responses.flatMap(({ values }) => (values ? describe(values) : []));
  return report;
}

/** The driver sends a command only after the report of the one before. */
async function* readCommands(input: AsyncIterable<Buffer>): AsyncGenerator<Command> {
  const chunks = [];
  let size = 0;
  for await (const chunk of input) {
    chunks.push(chunk);
    size += chunk.length;
    if (size < 4 || size < 4 + Buffer.concat(chunks.slice(0, 4)).readUInt32LE()) continue;
    yield fromBinary(CommandSchema, Buffer.concat(chunks.splice(0)).subarray(4));
    size = 0;
  }
}

for await (const command of readCommands(process.stdin)) {
  const report = toBinary(ReportSchema, await execute(command));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(report.length);
  process.stdout.write(Buffer.concat([length, report]));
}
