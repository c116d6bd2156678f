/** @import { TestContext } from "node:test" */
/** @import { Context, ServeOptions } from "../src/api.js" */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { test } from "node:test";
import { EMPTY, Flag, Kind } from "../src/frame.js";
import { CellError, defineMethod, draining, serve, Status } from "../src/index.js";
import { frame, listen, mark, methods } from "./mock.js";

const { plain } = methods;
const code = plain.hash;

/**
 * @param {TestContext} t
 * @param {(text: string, context: Context) => unknown} handler
 * @param {ServeOptions} [options]
 */
async function setUp(t, handler, method = plain, options) {
  const { path, accept } = await listen(t, "host.sock");
  process.env.CELL_HOST_SOCKET = path;
  const served = serve(
    { name: "Test", descriptors: EMPTY, methods: { handler: method }, handlers: { handler } },
    options,
  );
  return { served, host: await accept({ window: 1 }) };
}

test("refuses to serve without a host or a handler", async () => {
  delete process.env.CELL_HOST_SOCKET;
  await assert.rejects(serve([]), { code: "FAILED_PRECONDITION", message: /cell run/ });
  await assert.rejects(
    serve({ name: "Test", descriptors: EMPTY, methods, handlers: {} }),
    /Test\/Plain has no handler/,
  );
});

test("a deadline cancels one handler, and the end of the stream cancels the rest", async (t) => {
  /** @type {AbortSignal[]} */
  const signals = [];
  const { host, served } = await setUp(t, (_, { signal }) => {
    signals.push(signal);
    return once(signal, "abort");
  });
  host.write(
    frame(Kind.REQUEST, 1, "", { code }),
    frame(Kind.REQUEST, 2, "", { code, timeoutNs: 1n }),
  );
  assert.equal((await host.expect(Kind.ERROR)).code, Status.DEADLINE_EXCEEDED);
  assert.deepEqual(
    signals.map(({ aborted }) => aborted),
    [false, true],
  );
  host.socket.end();
  await served;
  assert.ok(signals[0]?.aborted);
});

test("each call has an AsyncLocalStorage of its own, also when it is cancelled", async (t) => {
  /** @type {AsyncLocalStorage<string>} */
  const user = new AsyncLocalStorage();
  /** @type {unknown} */
  let cancelled;
  const { host } = await setUp(t, (text, { signal }) => {
    if (!text) return user.getStore() ?? "nobody";
    user.enterWith(text);
    signal.addEventListener("abort", () => (cancelled = user.getStore()));
    return once(signal, "abort");
  });
  host.write(
    frame(Kind.REQUEST, 1, "Ada", { code }),
    frame(Kind.REQUEST, 2, "Alan", { code }),
    frame(Kind.REQUEST, 3, "", { code }),
  );
  await host.expect(Kind.REPLY, "nobody");
  host.write(frame(Kind.CANCEL, 1));
  await host.expect(Kind.ERROR);
  assert.equal(cancelled, "Ada");
});

test("logs an exception and hides it from the caller", async (t) => {
  const log = t.mock.method(console, "error", () => undefined);
  const { host } = await setUp(t, () => Promise.reject(new Error("secret")));
  host.write(frame(Kind.REQUEST, 1, "", { code }));
  await host.expect(Kind.ERROR, "the handler of Test/Plain failed; see the cell's log");
  assert.match(String(log.mock.calls[0]?.arguments), /secret/);
});

test("an error frame is valid whatever the handler throws", async (t) => {
  const { host } = await setUp(t, () =>
    Promise.reject(new CellError(Status.OK, "\n" + "🙂".repeat(99))),
  );
  host.write(frame(Kind.REQUEST, 1, "", { code }));
  assert.equal((await host.expect(Kind.ERROR, " " + "🙂".repeat(59))).code, Status.UNKNOWN);
});

test("holds eight unfinished requests, and frees a cancelled one", async (t) => {
  const { host } = await setUp(t, (text) => text);
  const first = { code, flags: Flag.MORE, total: 2 };
  for (let id = 1; id <= 9; id++) host.write(frame(Kind.REQUEST, id, "a", first));
  const refusal = await host.expect(Kind.ERROR);
  assert.deepEqual([refusal.id, refusal.code], [9, Status.RESOURCE_EXHAUSTED]);
  host.write(frame(Kind.REQUEST, 9, "b", { code }), frame(Kind.CANCEL, 1));
  assert.equal((await host.expect(Kind.ERROR)).code, Status.CANCELLED);
  host.write(frame(Kind.REQUEST, 10, "a", first), frame(Kind.REQUEST, 10, "b", { code }));
  await host.expect(Kind.REPLY, "ab");
});

test("a generator waits for credit, and a cancel closes it", async (t) => {
  let closed = false;
  function* count() {
    try {
      for (let i = 0; ; i++) yield String(i);
    } finally {
      closed = true;
    }
  }
  const { host } = await setUp(t, count, methods.download);
  host.write(frame(Kind.REQUEST, 1, "", { code: methods.download.hash }));
  await host.expect(Kind.ITEM, "0");
  host.write(frame(Kind.CREDIT, 1, "", { code: 33 }));
  await host.expect(Kind.ITEM, "1");
  host.write(frame(Kind.CANCEL, 1));
  await host.expect(Kind.ERROR);
  assert.ok(closed);
});

test("items beyond the credit end the stream", async (t) => {
  const { host, served } = await setUp(t, (_, { signal }) => once(signal, "abort"), methods.upload);
  host.write(frame(Kind.REQUEST, 1, "", { code: methods.upload.hash }));
  for (let i = 0; i < 10; i++) host.write(frame(Kind.ITEM, 1, "x".repeat(30000)));
  await assert.rejects(served, /without credit/);
});

test("passes the plain log level on", async (t) => {
  /** @type {string[]} */
  const levels = [];
  const { host } = await setUp(t, String, plain, { onLogLevel: (level) => levels.push(level) });
  const { hash } = defineMethod("cell.ops.v1.Ops/SetLogLevel", plain.input, plain.output);
  host.write(frame(Kind.REQUEST, 1, "\x0a\x0cerr,db=debug", { code: hash, channel: 2 }));
  await host.expect(Kind.REPLY, "");
  assert.deepEqual(levels, ["error"]);
});

test("interceptors nest around a stream", async (t) => {
  const interceptors = [mark("a"), mark("b")];
  const { host } = await setUp(t, (text) => [text], methods.download, { interceptors });
  host.write(frame(Kind.REQUEST, 1, "-", { code: methods.download.hash }));
  await host.expect(Kind.ITEM, "-abba");
});

test("handlers see the drain, and interceptors do not see the host's call", async (t) => {
  const interceptors = [mark("!")];
  const { host } = await setUp(t, () => draining.aborted, plain, { interceptors });
  const { hash } = defineMethod("cell.ops.v1.Ops/Drain", plain.input, plain.output);
  host.write(frame(Kind.REQUEST, 1, "", { code }));
  await host.expect(Kind.REPLY, "false!");
  host.write(frame(Kind.REQUEST, 2, "", { code: hash, channel: 2 }));
  await host.expect(Kind.REPLY, "");
  host.write(frame(Kind.REQUEST, 3, "", { code }));
  await host.expect(Kind.REPLY, "true!");
});
