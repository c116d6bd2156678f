// The frames of cell-protocol(7).
"use strict";
const { ProtocolError } = require("./error.js");

const Kind = Object.freeze({
  HELLO: 1,
  REQUEST: 2,
  REPLY: 3,
  ERROR: 4,
  ONE_WAY: 5,
  ITEM: 6,
  END: 7,
  CANCEL: 8,
  CREDIT: 9,
  GOAWAY: 10,
  CONTEXT: 11,
});
const Flag = Object.freeze({ MEMFD: 1, MORE: 2, IDEMPOTENT: 4, METADATA: 8 });

const HEADER_BYTES = 32;
const MESSAGE_MAX_BYTES = 16 * 1024 * 1024;
const WINDOW_BYTES = 256 * 1024;
/** @type {Uint8Array} */
const EMPTY = new Uint8Array(0);

const FRAGMENT_MAX_BYTES = 30720;
const KNOWN_FLAGS = Flag.MEMFD | Flag.MORE | Flag.IDEMPOTENT | Flag.METADATA;
const HELLO_BYTES = 30;
/** In the byte after those: the sender takes values and context frames. */
const OFFERS_CONTEXT = 1;
const VERSION = 1;

/** @typedef {{ messageMax: number, callsMax: number, window: number, context?: boolean }} Limits */

/** A frame, or a whole message of several fragments. */
class Frame {
  flags = 0;
  total = 0;
  timeoutNs = 0;

  /**
   * @param {number} kind
   * @param {number} channel
   * @param {number} id Exact up to 2^53, which no counter of calls reaches.
   */
  constructor(kind, channel, id, code = 0, body = EMPTY) {
    this.kind = kind;
    this.channel = channel;
    this.id = id;
    this.code = code;
    this.body = body;
  }

  get isMessage() {
    return this.isRequest || this.kind === Kind.REPLY || this.kind === Kind.ITEM;
  }

  get isRequest() {
    return this.kind === Kind.REQUEST || this.kind === Kind.ONE_WAY;
  }

  /** The size on the wire, with the headers of all fragments. */
  get encodedBytes() {
    const fragments = Math.ceil(this.body.length / FRAGMENT_MAX_BYTES) || 1;
    return fragments * HEADER_BYTES + this.body.length;
  }
}

/**
 * @param {Buffer} bytes
 * @param {number} at
 */
function readU64(bytes, at) {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;
}

/**
 * @param {Buffer} out
 * @param {number} value
 * @param {number} at
 */
function writeU64(out, value, at) {
  out.writeUInt32LE(value >>> 0, at);
  out.writeUInt32LE((value / 2 ** 32) >>> 0, at + 4);
}

/**
 * Writes a frame, in fragments if it is long. Returns the offset after it.
 * @param {Frame} frame
 * @param {Buffer} out
 * @param {number} at
 */
function encodeFrame(frame, out, at) {
  const { body } = frame;
  let done = 0;
  do {
    const length = Math.min(body.length - done, FRAGMENT_MAX_BYTES);
    const first = done === 0;
    const more = done + length < body.length ? Flag.MORE : 0;
    out.writeUInt32LE(length, at);
    out.writeUInt8(frame.channel, at + 4);
    out.writeUInt8(frame.kind, at + 5);
    out.writeUInt16LE(first ? frame.flags | more : more, at + 6);
    writeU64(out, frame.id, at + 8);
    out.writeUInt32LE(frame.code, at + 16);
    out.writeUInt32LE(first ? body.length : 0, at + 20);
    writeU64(out, first ? frame.timeoutNs : 0, at + 24);
    out.set(first && !more ? body : body.subarray(done, done + length), at + HEADER_BYTES);
    at += HEADER_BYTES + length;
    done += length;
  } while (done < body.length);
  return at;
}

/**
 * Returns the rule that a header breaks, if any.
 * @param {Frame} frame
 * @param {number} length
 */
function headerFault({ kind, flags, id, code, isMessage }, length) {
  if (kind < Kind.HELLO || kind > Kind.CONTEXT) return "is unknown";
  if (flags & ~(isMessage ? KNOWN_FLAGS : 0)) return `has the flags ${flags}`;
  if (length > FRAGMENT_MAX_BYTES) return `has ${length} bytes, limit ${FRAGMENT_MAX_BYTES}`;
  if (length === 0 && flags & (Flag.MORE | Flag.MEMFD)) return "has no body";
  if (length > 0 && (kind === Kind.CANCEL || kind === Kind.CREDIT)) return "has a body";
  if (kind === Kind.ERROR && code === 0) return "has no status";
  if (kind === Kind.GOAWAY) return undefined;
  const validId = kind === Kind.HELLO ? id === 0 : id > 0 && Number.isSafeInteger(id);
  return validId ? undefined : `has the call id ${id}`;
}

/**
 * Reads one frame, or returns undefined if it is incomplete. Its body is a view of `bytes`.
 * @param {Buffer} bytes
 * @param {number} at
 */
function decodeFrame(bytes, at) {
  const start = at + HEADER_BYTES;
  if (start > bytes.length) return undefined;
  const length = bytes.readUInt32LE(at);
  const frame = new Frame(bytes.readUInt8(at + 5), bytes.readUInt8(at + 4), readU64(bytes, at + 8));
  frame.flags = bytes.readUInt16LE(at + 6);
  frame.code = bytes.readUInt32LE(at + 16);
  frame.total = bytes.readUInt32LE(at + 20);
  frame.timeoutNs = readU64(bytes, at + 24);
  const fault = headerFault(frame, length);
  if (fault) throw new ProtocolError(`a frame of kind ${frame.kind} ${fault}`);
  if (start + length > bytes.length) return undefined;
  frame.body = new Uint8Array(bytes.buffer, bytes.byteOffset + start, length);
  return frame;
}

/** @param {Limits} limits */
function encodeHello(limits) {
  const body = Buffer.alloc(HELLO_BYTES + 1);
  body.writeUInt16LE(VERSION, 0);
  body.writeUInt32LE(limits.messageMax, 2);
  body.writeUInt32LE(limits.callsMax, 6);
  body.writeUInt32LE(limits.window, 10);
  body.writeUInt8(limits.context ? OFFERS_CONTEXT : 0, HELLO_BYTES);
  const out = Buffer.alloc(HEADER_BYTES + body.length);
  encodeFrame(new Frame(Kind.HELLO, 0, 0, 0, body), out, 0);
  return out;
}

/**
 * @param {Frame} frame
 * @returns {Limits}
 */
function decodeHello(frame) {
  if (frame.kind !== Kind.HELLO) throw new ProtocolError("the first frame is not a hello");
  const body = Buffer.from(frame.body);
  if (body.length < HELLO_BYTES) throw new ProtocolError(`a hello of ${body.length} bytes`);
  const version = body.readUInt16LE(0);
  if (version !== VERSION) throw new ProtocolError(`version ${version}, expected ${VERSION}`);
  return {
    messageMax: body.readUInt32LE(2),
    callsMax: body.readUInt32LE(6),
    window: body.readUInt32LE(10),
    context: ((body[HELLO_BYTES] ?? 0) & OFFERS_CONTEXT) !== 0,
  };
}

module.exports = {
  decodeFrame,
  decodeHello,
  EMPTY,
  encodeFrame,
  encodeHello,
  Flag,
  Frame,
  HEADER_BYTES,
  Kind,
  MESSAGE_MAX_BYTES,
  WINDOW_BYTES,
};
