// The conformance server. See conformance.proto.
import { EventEmitter, once } from "node:events";
import { create, toBinary } from "@bufbuild/protobuf";
import { CellError, draining, serve, setHealth } from "cell-runtime";
import type { Context, Entry, Status } from "cell-runtime";
import { CallInfoSchema, createConformanceService, ResponseSchema } from "./gen/conformance.js";
import { StatusSchema } from "./gen/conformance.js";
import type { CallInfo, ConformanceHandlers, Request, Response } from "./gen/conformance.js";
import { clientOf, describe } from "./shared.js";

const counters = new Map<string, bigint>();
const changes = new EventEmitter().setMaxListeners(0);

function increment(name: string): void {
  counters.set(name, (counters.get(name) ?? 0n) + 1n);
  changes.emit("change");
}

async function waitFor(name: string, signal: AbortSignal): Promise<void> {
  try {
    while (!counters.has(name)) await once(changes, "change", { signal });
  } catch (error) {
    increment(`${name}.cancelled`);
    throw error;
  }
}

function callInfo(context: Context): CallInfo {
  const { remainingMs, trace, idempotencyKey, principal, caller } = context;
  return create(CallInfoSchema, {
    ...caller,
    timeoutMs: remainingMs === Infinity ? undefined : BigInt(Math.floor(remainingMs)),
    trace: Uint8Array.from(
      trace ? [...Buffer.from(trace.traceId + trace.spanId, "hex"), trace.traceFlags] : [],
    ),
    idempotencyKey: idempotencyKey ?? new Uint8Array(),
    principal: principal ?? "",
    tenant: context.value("tenant") ?? "",
  });
}

async function perform(request: Request, context: Context): Promise<Response> {
  const { fail, forward, values } = request;
  if (request.increment) increment(request.increment);
  if (request.waitFor) await waitFor(request.waitFor, context.signal);
  if (request.waitForDrain && !draining.aborted) await once(draining, "abort");
  if (request.health !== undefined) setHealth(request.health);
  for (const [name, value] of request.mirror ? context.values : []) {
    context.addHeader(name, value);
    context.addTrailer(`t-${name}`, value);
  }
  if (fail) {
    const details: Entry[] = [[StatusSchema.typeName, toBinary(StatusSchema, fail)]];
    throw new CellError(fail.code as Status, fail.text, { details });
  }
  if (request.crash) throw new Error(request.crash);
  if (forward) return clientOf(forward.cell).unary(forward.request ?? {}, { parent: context });
  return create(ResponseSchema, {
    count: counters.get(request.read) ?? 0n,
    values,
    description: values ? describe(values) : "",
    padding: new Uint8Array(request.paddingBytes),
    info: callInfo(context),
  });
}

const handlers: ConformanceHandlers = {
  unary: perform,
  idempotent: perform,

  async notify(request, context) {
    await perform(request, context);
    return {};
  },

  async *download({ requests }, context) {
    for (const request of requests) yield await perform(request, context);
  },

  async upload(requests, context) {
    const responses = [];
    for await (const request of requests) responses.push(await perform(request, context));
    return { responses };
  },

  async *converse(requests, context) {
    for await (const request of requests) yield await perform(request, context);
  },
};

await serve(createConformanceService(handlers));
