// The metadata block that may come before a message.
"use strict";
/** @import { Caller, CallOptions, Trace } from "./api.js" */
/** @import { Frame } from "./frame.js" */
const { isUint8Array } = require("#node");
const { appendValue } = require("./entries.js");
const { CellError, LIST_MAX_BYTES, ProtocolError, Status } = require("./error.js");
const { EMPTY, Flag } = require("./frame.js");

const Tag = Object.freeze({ TRACE: 1, PRINCIPAL: 2, IDEMPOTENCY_KEY: 3, CALLER: 4, VALUES: 5 });

const BLOCK_MAX_BYTES = 512;
const RECORD_HEADER_BYTES = 3;
const TRACE_BYTES = 25;
const KEY_MAX_BYTES = 64;
const CALLER_FIXED_BYTES = 14;

/**
 * Returns the values of a request, as an encoded list.
 * @param {CallOptions} options
 */
function encodeValues({ parent, values }) {
  let list = EMPTY;
  for (const [name, value] of parent?.values ?? []) {
    if (!values || !Object.hasOwn(values, name)) list = appendValue(list, name, value);
  }
  for (const [name, given] of values ? Object.entries(values) : []) {
    for (const value of [given].flat()) list = appendValue(list, name, value);
  }
  return list;
}

/**
 * Returns a request without its values, for a server that takes none. They are its last record.
 * @param {Uint8Array} body
 * @param {number} size The size of the values.
 */
function dropValues(body, size) {
  const end = 2 + readU16(body, 0);
  const kept = body.subarray(2, end - size - RECORD_HEADER_BYTES);
  return Buffer.concat([Uint8Array.from(withLength(kept)), body.subarray(end)]);
}

/**
 * Returns the block of a request, or undefined if it needs none.
 * @param {Trace | undefined} trace
 * @param {string | Uint8Array | undefined} key
 * @param {Uint8Array} values
 */
function encodeMetadata(trace, key, values) {
  if (trace === undefined && key === undefined && values.length === 0) return undefined;
  const records = [];
  if (trace !== undefined) records.push(Tag.TRACE, ...withLength(encodeTrace(trace)));
  if (key !== undefined) records.push(Tag.IDEMPOTENCY_KEY, ...withLength(encodeKey(key)));
  if (values.length > 0) records.push(Tag.VALUES, ...withLength(values));
  return Uint8Array.from(withLength(records));
}

/** @param {Uint8Array | number[]} bytes */
function withLength(bytes) {
  return [bytes.length & 0xff, bytes.length >> 8, ...bytes];
}

/** @param {Trace} trace */
function encodeTrace({ traceId, spanId, traceFlags }) {
  const validIds = /^[0-9a-f]{32}$/i.test(traceId) && /^[0-9a-f]{16}$/i.test(spanId);
  if (validIds && (traceFlags & 0xff) === traceFlags) {
    return [...Buffer.from(traceId + spanId, "hex"), traceFlags];
  }
  throw new CellError(
    Status.INVALID_ARGUMENT,
    "trace: expected a traceId of 32 hex digits, a spanId of 16, and traceFlags from 0 to 255",
  );
}

/** @param {unknown} key */
function encodeKey(key) {
  const bytes = typeof key === "string" ? Buffer.from(key) : key;
  if (isUint8Array(bytes) && bytes.length > 0 && bytes.length <= KEY_MAX_BYTES) return bytes;
  throw new CellError(
    Status.INVALID_ARGUMENT,
    `idempotencyKey: expected 1 to ${KEY_MAX_BYTES} bytes`,
  );
}

/**
 * @param {Uint8Array} bytes
 * @param {number} at
 */
function readU16(bytes, at) {
  return (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8);
}

/**
 * Removes the block from a message's body. Returns its records, checked but not decoded.
 * @param {Frame} message
 */
function takeMetadata(message) {
  if (!(message.flags & Flag.METADATA)) return EMPTY;
  const length = readU16(message.body, 0);
  const records = message.body.subarray(2, 2 + length);
  if (2 + length > message.body.length || !areValid(records)) {
    throw new ProtocolError(`call ${message.id} has invalid metadata`);
  }
  message.body = message.body.subarray(2 + length);
  return records;
}

/** @param {Uint8Array} records */
function areValid(records) {
  let seen = 0;
  let at = 0;
  let limit = BLOCK_MAX_BYTES;
  while (at < records.length) {
    const tag = records[at] ?? 0;
    const length = readU16(records, at + 1);
    const bit = tag >= Tag.TRACE && tag <= Tag.VALUES ? 1 << tag : 0;
    if (seen & bit) return false;
    if (tag === Tag.TRACE && length !== TRACE_BYTES) return false;
    if (tag === Tag.CALLER && length < CALLER_FIXED_BYTES) return false;
    if (tag === Tag.VALUES) limit += RECORD_HEADER_BYTES + Math.min(length, LIST_MAX_BYTES);
    seen |= bit;
    at += RECORD_HEADER_BYTES + length;
  }
  return at === records.length && at <= limit;
}

/**
 * Returns a copy of a record's value, if the record is there.
 * @param {Uint8Array} records
 * @param {number} tag
 */
function findRecord(records, tag) {
  for (let at = 0; at < records.length;) {
    const start = at + RECORD_HEADER_BYTES;
    const end = start + readU16(records, at + 1);
    if (records[at] === tag) return Buffer.from(records.subarray(start, end));
    at = end;
  }
  return undefined;
}

/**
 * @param {Buffer} value
 * @returns {Trace}
 */
function decodeTrace(value) {
  return {
    traceId: value.toString("hex", 0, 16),
    spanId: value.toString("hex", 16, 24),
    traceFlags: value.readUInt8(24),
  };
}

/**
 * @param {Buffer} value
 * @returns {Caller}
 */
function decodeCaller(value) {
  const flags = value.readUInt8(12);
  const nameEnd = CALLER_FIXED_BYTES + value.readUInt8(13);
  return {
    cell: value.toString("utf8", CALLER_FIXED_BYTES, nameEnd),
    node: value.toString("utf8", nameEnd),
    instance: value.readBigUInt64LE(0),
    uid: value.readUInt32LE(8),
    outside: (flags & 1) !== 0,
    owner: (flags & 2) !== 0,
    observer: (flags & 4) !== 0,
  };
}

module.exports = {
  decodeCaller,
  decodeTrace,
  dropValues,
  encodeMetadata,
  encodeTrace,
  encodeValues,
  findRecord,
  Tag,
  takeMetadata,
};
