// A scripted peer on a Unix socket in a temporary folder.
/** @import { Socket } from "node:net" */
/** @import { TestContext } from "node:test" */
/** @import { Codec, Method } from "../src/api.js" */
import assert from "node:assert/strict";
import { on, once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decodeFrame, encodeHello, Kind } from "../src/frame.js";
import { defineMethod } from "../src/index.js";
import { Condition } from "../src/wait.js";

/** @type {Codec<string, string>} */
const TEXT = {
  encode: (text) => Buffer.from(text),
  decode: (bytes) => Buffer.from(bytes).toString(),
};

export const methods = {
  plain: defineMethod("Test/Plain", TEXT, TEXT),
  idempotent: defineMethod("Test/Idempotent", TEXT, TEXT, { idempotent: true }),
  upload: defineMethod("Test/Upload", TEXT, TEXT, { clientStreams: true }),
  download: defineMethod("Test/Download", TEXT, TEXT, { serverStreams: true, idempotent: true }),
};

/**
 * Encodes any frame, also an invalid one.
 * @param {number} kind
 * @param {number | bigint} id
 */
export function frame(
  kind,
  id,
  text = "",
  { code = 0, flags = 0, total = 0, channel = 0, timeoutNs = 0n } = {},
) {
  const header = Buffer.alloc(32);
  header.writeUInt32LE(Buffer.byteLength(text));
  header.set([channel, kind, flags], 4);
  header.writeBigUInt64LE(BigInt(id), 8);
  header.writeUInt32LE(code, 16);
  header.writeUInt32LE(total, 20);
  header.writeBigUInt64LE(timeoutNs, 24);
  return Buffer.concat([header, Buffer.from(text)]);
}

/**
 * Returns an interceptor that appends a letter to each message.
 * @param {string} letter
 */
export function mark(letter) {
  /** @param {unknown} source */
  async function* each(source) {
    const texts = /** @type {AsyncIterable<string>} */ (source);
    for await (const text of texts) yield text + letter;
  }
  /**
   * @template {{ method: Method, input: unknown }} Call
   * @param {Call} call
   * @param {(call: Call) => Promise<unknown>} next
   */
  return async (call, next) => {
    const input = call.method.clientStreams ? each(call.input) : String(call.input) + letter;
    const output = await next({ ...call, input });
    return call.method.serverStreams ? each(output) : String(output) + letter;
  };
}

export function hello({ messageMax = 1 << 24, callsMax = 1024, window = 1 << 18 } = {}) {
  return encodeHello({ messageMax, callsMax, window });
}

export class Peer {
  #unread = Buffer.alloc(0);
  #changed = new Condition();

  /** @param {Socket} socket */
  constructor(socket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.on("close", resolve));
    socket.on("error", () => socket.destroy());
    socket.on("data", (/** @type {Buffer} */ bytes) => {
      this.#unread = Buffer.concat([this.#unread, bytes]);
      this.#changed.notify();
    });
  }

  /** @param {Buffer[]} frames */
  write(...frames) {
    this.socket.write(Buffer.concat(frames));
  }

  /** @param {number} length */
  async take(length) {
    while (this.#unread.length < length) await this.#changed.wait();
    const bytes = this.#unread.subarray(0, length);
    this.#unread = this.#unread.subarray(length);
    return bytes;
  }

  /**
   * Reads the next frame, which must have this kind, and this text if one is given.
   * @param {number} kind
   * @param {string} [text]
   */
  async expect(kind, text) {
    const header = await this.take(32);
    const found = decodeFrame(Buffer.concat([header, await this.take(header.readUInt32LE())]), 0);
    assert.ok(found);
    assert.equal(found.kind, kind);
    if (text !== undefined) assert.equal(TEXT.decode(found.body), text);
    return found;
  }

  /** @param {string} text The next request, and its reply. */
  async echo(text) {
    this.write(frame(Kind.REPLY, (await this.expect(Kind.REQUEST, text)).id, text));
  }
}

/** @param {TestContext} t */
export async function listen(t, name = "cells/mock.sock") {
  const top = mkdtempSync(join(tmpdir(), "cell-"));
  const rundir = join(top, "rundir");
  const path = join(rundir, name);
  mkdirSync(join(rundir, "cells"), { recursive: true });
  /** @type {Socket[]} */
  const sockets = [];
  const server = createServer((socket) => sockets.push(socket)).listen(path);
  /** @type {AsyncIterator<unknown>} */
  const events = on(server, "connection");
  const connections = /** @type {AsyncIterator<[Socket], never>} */ (events);
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
    rmSync(top, { recursive: true });
  });
  await once(server, "listening");

  const acceptSilently = async () => new Peer((await connections.next()).value[0]);
  /** @param {Parameters<typeof hello>[0]} [limits] */
  const accept = async (limits) => {
    const peer = await acceptSilently();
    await peer.expect(Kind.HELLO);
    peer.write(hello(limits));
    return peer;
  };
  return { rundir, path, accept, acceptSilently };
}
