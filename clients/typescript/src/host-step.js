// Sends steps to cell-host. The contract is core/commands/cell-host/assist/assist.proto.
"use strict";
/** @import { Context, Entry, Trace } from "./api.js" */
/** @import { Schema, Value } from "./host.js" */
/** @import { Block } from "./host-block.js" */
const { AsyncLocalStorage, isUint8Array } = require("#node");
const { Client } = require("./client.js");
const { messageCodec } = require("./codec.js");
const { CellError, markedError, Status, wrapError } = require("./error.js");
const { EMPTY } = require("./frame.js");
const { encodeTrace } = require("./metadata.js");
const { defineMethod } = require("./method.js");
const { CHANNEL, RAW } = require("./ops.js");
const { Cursor, encodeField, WireType } = require("./wire.js");

const Op = Object.freeze({
  DEFINE: 1,
  DECLARE: 2,
  GET: 3,
  PUT: 4,
  INSERT: 5,
  UPDATE: 6,
  DELETE: 7,
  INCREMENT: 8,
  SCAN: 9,
  COUNT: 10,
  QUERY: 11,
  ATOMIC: 12,
  MUTEX: 13,
  LEADER: 14,
  LEAVE: 15,
  HELD: 16,
  VALIDATE: 17,
  PUBLISH: 18,
  START_JOB: 19,
  SPAN: 20,
  ADD: 21,
  OBSERVE: 22,
  STOP: 23,
  SEND_MAIL: 24,
  EXEC: 25,
  BUCKET: 26,
  BLOB_STAT: 27,
  BLOB_LIST: 28,
  BLOB_DELETE: 29,
  BLOB_CREATE: 30,
  BLOB_OPEN: 31,
  BLOB_WRITE: 32,
  BLOB_READ: 33,
});

/** The fields of a step, numbered from 1. */
const FIELDS = /** @type {const} */ ([
  "op",
  "types",
  "name",
  "text",
  "body",
  "number",
  "values",
  "to",
  "prefix",
  "backwards",
  "noWait",
  "status",
  "timeoutMs",
  "trace",
]);
const POST_TIMEOUT_MS = 5000;

/** @typedef {string | Uint8Array | number | bigint | boolean} Field */
/** @typedef {Partial<Record<(typeof FIELDS)[number], Field | Field[] | undefined>>} Step */
/**
 * @typedef {object} Scope What a step inherits.
 * @property {Context} [context]
 * @property {{ messages: number }} [call]
 * @property {Pick<Context, "signal" | "remainingMs"> | undefined} [limit]
 * @property {Trace} [span]
 * @property {Block} [block]
 */

/** @type {import("node:async_hooks").AsyncLocalStorage<Scope>} */
const scopes = new AsyncLocalStorage();
/** @type {Map<string, Client>} */
const clients = new Map();
/** @type {Map<Uint8Array, Promise<{ number: bigint }>>} */
const definitions = new Map();

const currentScope = () => scopes.getStore() ?? {};

/** @param {Scope} scope */
const traceOf = (scope) => scope.span ?? scope.context?.trace;

/** @param {unknown} error */
const statusOf = (error) => (error instanceof CellError ? error.status : Status.INTERNAL);

/** @type {(number: number, value: Field) => Uint8Array} */
function field(number, value) {
  if (typeof value === "string") return encodeField(number, Buffer.from(value));
  if (typeof value === "object") return encodeField(number, value);
  const bytes = [number << 3];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}

/** @param {number} value */
function encodeReal(value) {
  const bytes = Buffer.alloc(9, (3 << 3) | WireType.FIXED64);
  bytes.writeDoubleLE(value, 1);
  return bytes;
}

/** @param {Value} value */
function encodeValue(value) {
  if (value === null) return EMPTY;
  if (typeof value === "number")
    return Number.isSafeInteger(value) ? field(1, value) : encodeReal(value);
  if (typeof value === "bigint" && value === BigInt.asIntN(64, value)) return field(1, value);
  if (typeof value === "bigint" && value === BigInt.asUintN(64, value)) return field(2, value);
  if (typeof value === "string") return field(4, value);
  if (isUint8Array(value)) return field(5, value);
  if (typeof value === "boolean") return field(6, value);
  if (value instanceof Date) return field(7, BigInt(value.getTime()) * 1000n);
  if (typeof value === "object" && "seconds" in value)
    return field(7, value.seconds * 1_000_000n + BigInt(value.nanos) / 1000n);
  throw new CellError(Status.INVALID_ARGUMENT, `this ${typeof value} is no key or parameter`);
}

/** @type {(step: Step, scope: Scope) => Uint8Array} */
function encodeStep(step, scope) {
  const number = typeof step.number === "object" ? 0n : BigInt(step.number ?? 0);
  if (number !== BigInt.asIntN(64, number))
    throw new CellError(Status.INVALID_ARGUMENT, `${String(number)} is not an int64`);
  const leftMs = scope.limit?.remainingMs ?? Infinity;
  const trace = traceOf(scope);
  const all = {
    ...step,
    timeoutMs: leftMs === Infinity ? 0 : Math.floor(leftMs) + 1,
    trace: trace && Uint8Array.from(encodeTrace(trace)),
  };
  return Buffer.concat(
    FIELDS.flatMap((name, i) => [all[name] ?? []].flat().map((value) => field(i + 1, value))),
  );
}

/**
 * Throws the error of a step that failed.
 * @param {Uint8Array} bytes
 */
function decodeResult(bytes) {
  /** @type {Uint8Array[]} */
  const rows = [];
  let [status, text, number] = [0, "", 0n];
  for (const cursor = new Cursor(bytes); !cursor.done;) {
    const tag = cursor.varint();
    if (tag >> 3 === 1) status = cursor.varint();
    else if (tag >> 3 === 2) text = Buffer.from(cursor.delimited().rest()).toString();
    else if (tag >> 3 === 3) rows.push(cursor.delimited().rest());
    else if (tag >> 3 === 4) number = cursor.bigVarint();
    else cursor.skip(tag & 7);
  }
  if (status === 0) return { text, rows, number };
  /** @type {Entry[]} */
  const details = rows.flatMap((name, i) =>
    i % 2 ? [] : [[Buffer.from(name).toString(), rows[i + 1] ?? EMPTY]],
  );
  throw markedError(status, text, details);
}

/** @type {(name: string, streams: boolean) => import("./api.js").Method<Uint8Array, Uint8Array>} */
function methodOf(name, streams) {
  const options = { channel: CHANNEL, clientStreams: streams, serverStreams: streams };
  return defineMethod(`cell.assist.v1.Assist/${name}`, RAW, RAW, options);
}

const RUN = methodOf("Run", false);

/**
 * Each method has a connection, so blocks that wait for a lock cannot hold up other steps.
 * @param {string} name
 */
function clientOf(name) {
  const rundir = process.env.CELL_ASSIST_DIR;
  if (!rundir) {
    throw new CellError(
      Status.FAILED_PRECONDITION,
      'CELL_ASSIST_DIR is not set: start this program with "cell run", on a node that is not older than this runtime',
    );
  }
  const client = clients.get(name) ?? new Client("host", { rundir, timeoutMs: Infinity });
  clients.set(name, client);
  return client;
}

/**
 * Runs a step outside all blocks.
 * @param {Step} step
 * @param {Scope} scope
 */
async function runAlone(step, scope = {}) {
  const options = { signal: scope.limit?.signal };
  return decodeResult(await clientOf("Run").call(RUN, encodeStep(step, scope), options));
}

/**
 * Sends a step that may be lost.
 * @param {Step} step
 * @param {Scope} scope
 */
async function post(step, scope = {}) {
  try {
    await clientOf("Run").send(RUN, encodeStep(step, scope), { timeoutMs: POST_TIMEOUT_MS });
  } catch {
    // Telemetry must not fail the program.
  }
}

/** @param {Schema} [schema] */
function originOf({ cell, typeName } = { typeName: "undefined" }) {
  if (cell) return cell;
  throw new CellError(
    Status.INVALID_ARGUMENT,
    `${typeName}: expected a schema from this version of "cell generate"`,
  );
}

/**
 * Returns how steps name a message. The host gets each module's descriptors once.
 * @param {Schema} schema
 */
async function typeOf(schema) {
  const body = originOf(schema).descriptors;
  let defined = definitions.get(body);
  if (!defined) {
    definitions.set(body, (defined = runAlone({ op: Op.DEFINE, body })));
    defined.catch(() => definitions.delete(body));
  }
  return Buffer.concat([field(1, (await defined).number), field(2, schema.typeName)]);
}

/** @type {(schema: Schema, message: unknown) => Uint8Array} */
function encode(schema, message) {
  if (schema.typeName === "google.protobuf.Empty") return EMPTY;
  const codec = messageCodec(originOf(schema).protobuf, schema);
  try {
    return codec.encode(message);
  } catch (error) {
    throw wrapError(Status.INVALID_ARGUMENT, "cannot encode", error);
  }
}

/**
 * @template Row
 * @param {Schema<never, Row>} schema
 * @param {Uint8Array} bytes
 */
function decode(schema, bytes = EMPTY) {
  /** @type {import("./api.js").Codec<never, Row>} */
  const codec = messageCodec(originOf(schema).protobuf, schema);
  return codec.decode(bytes);
}

module.exports = {
  clientOf,
  currentScope,
  decode,
  decodeResult,
  encode,
  encodeReal,
  encodeStep,
  encodeValue,
  methodOf,
  Op,
  originOf,
  post,
  runAlone,
  scopes,
  statusOf,
  traceOf,
  typeOf,
};
