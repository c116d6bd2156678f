// Errors, and their form on the wire.
"use strict";
/** @import * as api from "./api.js" */

const Status = Object.freeze({
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
});

const STATUS_NAMES = /** @type {(keyof typeof Status)[]} */ (Object.keys(Status));
const TEXT_MAX_BYTES = 239;
/** The limit of a list of entries, and of a long text. */
const LIST_MAX_BYTES = 16384;

class CellError extends Error {
  /**
   * @param {number} status A number that names no failure becomes UNKNOWN.
   * @param {string} message
   * @param {ErrorOptions & { details?: api.Entry[] }} [options]
   */
  constructor(status, message, options) {
    const code = (status > 0 ? STATUS_NAMES[status] : undefined) ?? "UNKNOWN";
    super(message || code, options);
    this.status = Status[code];
    this.code = code;
    /** @type {readonly api.Entry[]} */
    this.details = options?.details ?? [];
  }

  permanent() {
    marks.set(this, new Map([...(marks.get(this) ?? []), PERMANENT]));
    return this;
  }

  static {
    this.prototype.name = "CellError";
  }
}

// Marks travel as empty details, and say where an error comes from: see cell-protocol(7).
/** @type {api.Entry} */
const PASSED_ON = ["cell-passed-on", new Uint8Array()];
/** @type {api.Entry} */
const SERVER_FAULT = ["cell-server-fault", new Uint8Array()];
/** @type {api.Entry} */
const PERMANENT = ["cell-permanent", new Uint8Array()];
/** @type {WeakMap<CellError, Map<string, Uint8Array>>} */
const marks = new WeakMap();

/**
 * @param {number} status
 * @param {string} message
 * @param {api.Entry[]} entries Its details and its marks.
 */
function markedError(status, message, entries) {
  const details = entries.filter(([name]) => !name.startsWith("cell-"));
  const error = new CellError(status, message, { details });
  marks.set(error, new Map(entries.filter(([name]) => name.startsWith("cell-"))));
  return error;
}

/** @param {CellError} error */
function detailsAndMarks(error) {
  return [...error.details, ...(marks.get(error) ?? [])];
}

/** The peer broke a rule of cell-protocol(7). This ends the connection. */
class ProtocolError extends Error {}

/**
 * Jest runs a program in a realm of its own. There, Node's errors are no instances of Error.
 * @param {unknown} value
 * @returns {value is Error}
 */
function isError(value) {
  const tag = Object.prototype.toString.call(value);
  return value instanceof Error || tag === "[object Error]" || tag === "[object DOMException]";
}

/**
 * @param {api.Status} status
 * @param {string} context
 * @param {unknown} cause
 */
function wrapError(status, context, cause) {
  const message = isError(cause) ? `${context}: ${cause.message}` : context;
  return new CellError(status, message, { cause });
}

/**
 * @param {number} size
 * @param {number} limit
 */
function tooLarge(size, limit) {
  return new CellError(Status.RESOURCE_EXHAUSTED, `a message of ${size} bytes, limit ${limit}`);
}

/**
 * @param {string} text
 * @param {number} limit
 */
function printable(text, limit) {
  return text.slice(0, limit).replace(/\p{Cc}/gu, " ");
}

/**
 * Encodes an error text. A long one is cut between two characters.
 * @param {string} text
 */
function encodeText(text, limit = TEXT_MAX_BYTES) {
  const bytes = Buffer.alloc(Math.min(limit, text.length * 3));
  return bytes.subarray(0, bytes.write(printable(text, limit)));
}

/** @param {Uint8Array} bytes */
function decodeText(bytes, limit = TEXT_MAX_BYTES) {
  return printable(Buffer.from(bytes).toString(), limit);
}

module.exports = {
  CellError,
  decodeText,
  detailsAndMarks,
  encodeText,
  isError,
  LIST_MAX_BYTES,
  markedError,
  PASSED_ON,
  ProtocolError,
  SERVER_FAULT,
  Status,
  tooLarge,
  wrapError,
};
