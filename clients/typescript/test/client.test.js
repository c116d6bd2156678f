/** @import { TestContext } from "node:test" */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { getEventListeners } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { Flag, Kind } from "../src/frame.js";
import { Client, Status } from "../src/index.js";
import { frame, hello, listen, mark, methods } from "./mock.js";

const { plain, idempotent, upload, download } = methods;

/** @param {TestContext} t */
async function setUp(t) {
  const node = await listen(t);
  const client = new Client("mock", { rundir: node.rundir });
  t.after(() => {
    client.close();
  });
  return { ...node, client };
}

test("joins interleaved fragments that arrive byte by byte", async (t) => {
  const { client, accept } = await setUp(t);
  const replies = Promise.all([client.call(plain, "1"), client.call(plain, "2")]);
  const peer = await accept();
  await peer.expect(Kind.REQUEST);
  const first = { flags: Flag.MORE, total: 2 };
  for (const byte of Buffer.concat([
    frame(Kind.REPLY, 1, "a", first),
    frame(Kind.REPLY, 2, "c", first),
    frame(Kind.REPLY, 1, "b"),
    frame(Kind.REPLY, 2, "d"),
  ])) {
    peer.write(Buffer.of(byte));
    await nextTurn();
  }
  assert.deepEqual(await replies, ["ab", "cd"]);
});

test("an old server gets the key and no values", async (t) => {
  const { client, accept } = await setUp(t);
  const reply = client.call(plain, "x", { idempotencyKey: "k", values: { a: "b" } });
  const peer = await accept();
  await peer.expect(Kind.REQUEST, "\x04\0\x03\x01\0kx");
  peer.write(frame(Kind.REPLY, 1, "y"));
  assert.equal(await reply, "y");
});

test("a cancelled call holds its slot until the server ends it", async (t) => {
  const { client, accept } = await setUp(t);
  const controller = new AbortController();
  const first = client.call(plain, "first", { signal: controller.signal });
  const peer = await accept({ callsMax: 1 });
  await peer.expect(Kind.REQUEST);
  controller.abort();
  await assert.rejects(first, { code: "CANCELLED" });
  await assert.rejects(client.call(plain, "never sent", { timeoutMs: 20 }), {
    code: "DEADLINE_EXCEEDED",
  });
  await peer.expect(Kind.CANCEL);
  peer.write(frame(Kind.REPLY, 1, "late"));
  await Promise.all([client.call(plain, "next"), peer.echo("next")]);
});

test("after the first goaway, sent calls finish and waiting calls move", async (t) => {
  const { client, accept } = await setUp(t);
  const replies = Promise.all([client.call(plain, "old"), client.call(plain, "new")]);
  const old = await accept({ callsMax: 1 });
  await old.expect(Kind.REQUEST, "old");
  old.write(frame(Kind.GOAWAY, 2n ** 64n - 1n));
  await (await accept()).echo("new");
  old.write(frame(Kind.REPLY, 1, "old"));
  assert.deepEqual(await replies, ["old", "new"]);
  await old.closed;
});

test("a loop of one-way calls follows a goaway", async (t) => {
  const { client, accept } = await setUp(t);
  const [old] = await Promise.all([accept(), client.send(plain, "")]);
  old.write(frame(Kind.GOAWAY, 2n ** 64n - 1n));
  const next = accept();
  for (let i = 0; i < 10; i++) await client.send(plain, "");
  assert.equal((await (await next).expect(Kind.ONE_WAY)).timeoutNs, 0);
});

test("a stream that the server did not accept is sent again in full", async (t) => {
  const { client, accept } = await setUp(t);
  const reply = client.call(upload, ["a", "b", "c"]);
  const old = await accept({ window: 1 });
  await old.expect(Kind.REQUEST);
  await old.expect(Kind.ITEM, "a");
  old.write(frame(Kind.GOAWAY, 0));
  const peer = await accept();
  await peer.expect(Kind.REQUEST);
  for (const text of "abc") await peer.expect(Kind.ITEM, text);
  await peer.expect(Kind.END);
  peer.write(frame(Kind.REPLY, 1, "done"));
  assert.equal(await reply, "done");
});

for (const [loss, lastWords] of Object.entries({
  "a close": "",
  "a close within a frame": frame(Kind.REPLY, 1).subarray(0, 9),
  "a goaway with a code": frame(Kind.GOAWAY, 2, "lost", { code: Status.UNAVAILABLE }),
})) {
  test(`only an idempotent call is repeated after ${loss}`, async (t) => {
    const { client, accept } = await setUp(t);
    const [once, twice] = [client.call(plain, "once"), client.call(idempotent, "twice")];
    const old = await accept();
    await old.expect(Kind.REQUEST);
    old.socket.end(lastWords);
    await assert.rejects(once, { code: "UNAVAILABLE" });
    await (await accept()).echo("twice");
    assert.equal(await twice, "twice");
  });
}

test("a second loss ends a call", async (t) => {
  const { client, accept } = await setUp(t);
  const ended = assert.rejects(client.call(idempotent, "poison"), { code: "UNAVAILABLE" });
  for (const taken of [false, true, false, true]) {
    const peer = await accept();
    await peer.expect(Kind.REQUEST);
    peer.socket.end(taken ? "" : frame(Kind.GOAWAY, 0));
  }
  await ended;
});

test("a call that was never written moves to a new connection", async (t) => {
  const { client, accept } = await setUp(t);
  const first = client.call(plain, "first");
  const old = await accept();
  await Promise.all([first, old.echo("first")]);
  old.socket.destroy();
  await Promise.all([client.call(plain, "next"), accept().then((peer) => peer.echo("next"))]);
});

test("a stream is not repeated once it has delivered an item", async (t) => {
  const { client, accept } = await setUp(t);
  const stream = client.stream(download, "");
  const first = stream.next();
  const peer = await accept();
  await peer.expect(Kind.REQUEST);
  peer.socket.end(frame(Kind.ITEM, 1, "a"));
  assert.equal((await first).value, "a");
  await assert.rejects(stream.next(), { code: "UNAVAILABLE" });
});

test("reads a refusal although its own write fails", async (t) => {
  const { client, accept } = await setUp(t);
  const first = client.call(plain, "first");
  const peer = await accept();
  await Promise.all([first, peer.echo("first")]);
  peer.write(frame(Kind.GOAWAY, 0, "not you", { code: Status.PERMISSION_DENIED }));
  peer.socket.destroy();
  await assert.rejects(client.send(plain, ""), { code: "PERMISSION_DENIED", message: "not you" });
});

test("names its target on connect.sock", async (t) => {
  const { rundir, acceptSilently } = await listen(t, "connect.sock");
  const sent = new Client("far@node2", { rundir }).send(plain, "");
  const peer = await acceptSilently();
  assert.equal(String(await peer.take(10)), "far@node2\n");
  peer.write(hello(), frame(Kind.GOAWAY, 0, "", { code: Status.NOT_FOUND }));
  await assert.rejects(sent, { code: "NOT_FOUND" });
});

test("leaving a stream cancels it", async (t) => {
  const { client, accept } = await setUp(t);
  const stream = client.stream(download, "");
  const first = stream.next();
  const peer = await accept();
  assert.equal((await peer.expect(Kind.REQUEST)).timeoutNs, 0);
  peer.write(frame(Kind.ITEM, 1));
  await first;
  await stream.return();
  await peer.expect(Kind.CANCEL);
});

test("a source that throws cancels its call", async (t) => {
  const { client, accept } = await setUp(t);
  function* source() {
    yield "a";
    throw new RangeError();
  }
  const [peer] = await Promise.all([
    accept(),
    assert.rejects(client.call(upload, source()), RangeError),
  ]);
  for (const kind of [Kind.REQUEST, Kind.ITEM, Kind.CANCEL]) await peer.expect(kind);
});

test("a message above a limit fails only its own call", async (t) => {
  const { client, accept } = await setUp(t);
  const refused = Promise.all(
    ["too long", "ok"].map((text) =>
      assert.rejects(client.call(plain, text), { code: "RESOURCE_EXHAUSTED" }),
    ),
  );
  const peer = await accept({ messageMax: 4 });
  const { id } = await peer.expect(Kind.REQUEST, "ok");
  peer.write(frame(Kind.REPLY, id, "x", { flags: Flag.MORE, total: 2 ** 31 }));
  await refused;
  await Promise.all([client.call(plain, "next"), peer.echo("next")]);
});

const fragment = frame(Kind.ITEM, 1, "a", { flags: Flag.MORE, total: 3 });
for (const [breach, frames] of Object.entries({
  "an unknown kind": [frame(12, 1)],
  "an unknown flag": [frame(Kind.ITEM, 1, "", { flags: 16 })],
  "a long frame": [frame(Kind.ITEM, 1, "x".repeat(30721))],
  "an error without a status": [frame(Kind.ERROR, 1)],
  "a second hello": [hello()],
  "a client's frame": [frame(Kind.CANCEL, 1)],
  "a call that never began": [frame(Kind.REPLY, 2)],
  "a missing fragment": [fragment, frame(Kind.ITEM, 1, "b")],
  "an end within an item": [fragment, frame(Kind.END, 1)],
  "broken metadata": [frame(Kind.ITEM, 1, "\x09\0", { flags: Flag.METADATA })],
})) {
  test(`${breach} ends the connection`, async (t) => {
    const { client, accept } = await setUp(t);
    const item = client.stream(download, "").next();
    const peer = await accept();
    await peer.expect(Kind.REQUEST);
    peer.socket.end(Buffer.concat(frames));
    await assert.rejects(item, { code: "UNAVAILABLE", message: /broke the protocol/ });
  });
}

test("calls share one listener on a signal, and close() cancels them", async (t) => {
  const { client } = await setUp(t);
  const { signal } = new AbortController();
  const calls = Array.from({ length: 20 }, () => client.call(plain, "", { signal }));
  assert.equal(getEventListeners(signal, "abort").length, 1);
  client.close();
  calls.push(client.call(plain, ""));
  await Promise.all(calls.map((call) => assert.rejects(call, { code: "CANCELLED" })));
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

test("an error has the stack of its caller", async (t) => {
  const { rundir } = await listen(t);
  async function caller() {
    await new Client("absent", { rundir }).call(plain, "");
  }
  await assert.rejects(caller(), { code: "UNAVAILABLE", stack: /at async caller/ });
});

test("refuses bad arguments", async (t) => {
  const { client, rundir } = await setUp(t);
  const invalid = { code: "INVALID_ARGUMENT" };
  for (const name of ["", "../mock", "mock\n", "mock@"])
    assert.throws(() => new Client(name, { rundir }), invalid);
  const trace = { traceId: "00", spanId: "00", traceFlags: 0 };
  for (const options of [{ timeoutMs: NaN }, { idempotencyKey: "" }, { trace }]) {
    await assert.rejects(client.call(plain, "", options), invalid);
  }
  await assert.rejects(client.call(upload, "not a list"), invalid);
});

test("a program finds the node above its folder, and exits with an idle client", async (t) => {
  const { rundir, accept } = await listen(t);
  writeFileSync(join(rundir, "core.sock"), "");
  const program = `
    import { Client } from "${new URL("../src/index.js", import.meta.url).href}";
    import { methods } from "${new URL("mock.js", import.meta.url).href}";
    const client = new Client("mock");
    for (const timeoutMs of [2 ** 40, Infinity]) {
      console.log(await client.call(methods.plain, "hi", { timeoutMs }));
    }`;
  const output = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], {
    cwd: join(rundir, "cells"),
    env: {},
  });
  const peer = await accept();
  await peer.echo("hi");
  await peer.echo("hi");
  assert.deepEqual(await output, { stdout: "hi\nhi\n", stderr: "" });
});

test("interceptors nest around calls and streams", async (t) => {
  const { rundir, accept } = await listen(t);
  const client = new Client("mock", { rundir, interceptors: [mark("a"), mark("b")] });
  t.after(() => {
    client.close();
  });
  const reply = client.call(plain, "-");
  const peer = await accept();
  await peer.echo("-ab");
  assert.equal(await reply, "-abba");
  await client.send(plain, "-");
  await peer.expect(Kind.ONE_WAY, "-ab");

  const stream = client.stream(download, "-");
  const first = stream.next();
  peer.write(frame(Kind.ITEM, (await peer.expect(Kind.REQUEST, "-ab")).id, "+"));
  assert.equal((await first).value, "+ba");
  await stream.return();
  await peer.expect(Kind.CANCEL);
});
