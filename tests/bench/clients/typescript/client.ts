// client cell NAME, or client grpc PATH. See tests/clients/README.md.
import { performance } from "node:perf_hooks";
import { createInterface } from "node:readline";
import { Client, credentials } from "@grpc/grpc-js";
import { echo, type Reply, type Request } from "./echo.js";
import { BenchClient } from "./gen/bench.js";
import { method, options } from "./grpc.js";

type Call = (request: Request) => Promise<Reply>;

const TIMEOUT_MS = 30_000;

function cellCall(name: string): Call {
  const client = new BenchClient(name, { timeoutMs: TIMEOUT_MS });
  return (request) => client.echo(request);
}

function grpcCall(path: string): Call {
  const client = new Client(`unix:${path}`, credentials.createInsecure(), {
    ...options,
    "grpc.enable_http_proxy": 0,
  });
  return (request) =>
    new Promise((resolve, reject) => {
      client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        { deadline: Date.now() + TIMEOUT_MS },
        (error, reply) => (reply ? resolve(reply) : reject(error)),
      );
    });
}

async function loop(call: Call, endMs: number, samplesMs: number[]): Promise<void> {
  do {
    const request = { text: "0123456789abcdef", number: BigInt(samplesMs.length) };
    const startMs = performance.now();
    const reply = await call(request);
    samplesMs.push(performance.now() - startMs);
    if (reply.text !== echo(request).text) throw new Error(`wrong reply: ${reply.text}`);
  } while (performance.now() < endMs);
}

async function measure(call: Call, inFlight: number, durationMs: number): Promise<string> {
  const samplesMs: number[] = [];
  const startMs = performance.now();
  await Promise.all(
    Array.from({ length: inFlight }, () => loop(call, startMs + durationMs, samplesMs)),
  );
  const elapsedMs = performance.now() - startMs;
  const medianMs = Float64Array.from(samplesMs).sort()[samplesMs.length >> 1];
  return `${samplesMs.length} ${Math.round(elapsedMs * 1e6)} ${Math.round(medianMs * 1e6)}`;
}

const [system, target] = process.argv.slice(2);
const call = system === "cell" ? cellCall(target) : grpcCall(target);
for await (const line of createInterface(process.stdin)) {
  const [inFlight, durationMs] = line.split(" ").map(Number);
  console.log(await measure(call, inFlight, durationMs));
}
