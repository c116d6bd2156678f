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

class CellError extends Error {
  /**
   * @param {number} status A number that names no failure becomes UNKNOWN.
   * @param {string} message
   * @param {ErrorOptions} [options]
   */
  constructor(status, message, options) {
    const code = (status > 0 ? STATUS_NAMES[status] : undefined) ?? "UNKNOWN";
    super(message || code, options);
    this.status = Status[code];
    this.code = code;
  }

  static {
    this.prototype.name = "CellError";
  }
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

/** @param {string} text */
function printable(text) {
  return text.slice(0, TEXT_MAX_BYTES).replace(/\p{Cc}/gu, " ");
}

/**
 * Encodes an error text. A long one is cut between two characters.
 * @param {string} text
 */
function encodeText(text) {
  const bytes = Buffer.alloc(TEXT_MAX_BYTES);
  return bytes.subarray(0, bytes.write(printable(text)));
}

/** @param {Uint8Array} bytes */
function decodeText(bytes) {
  return printable(Buffer.from(bytes).toString());
}

module.exports = {
  CellError,
  decodeText,
  encodeText,
  isError,
  ProtocolError,
  Status,
  tooLarge,
  wrapError,
};
