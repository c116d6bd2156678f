// A handler's view of its call. Each part costs nothing until the handler asks for it.
"use strict";
/** @import { Context, Value } from "./api.js" */
/** @import { ServerCall } from "./server-call.js" */
const { appendValue, decodeEntries } = require("./entries.js");
const { CellError, Status } = require("./error.js");
const { decodeCaller, decodeTrace, findRecord, Tag } = require("./metadata.js");

/** @implements {Context} */
class CallContext {
  #call;
  #records;

  /**
   * @param {ServerCall} call
   * @param {Uint8Array} records
   */
  constructor(call, records) {
    this.#call = call;
    this.#records = records;
  }

  get signal() {
    return this.#call.signal;
  }

  get remainingMs() {
    return this.#call.deadline.remainingMs;
  }

  get caller() {
    const value = findRecord(this.#records, Tag.CALLER);
    return value && decodeCaller(value);
  }

  get principal() {
    return findRecord(this.#records, Tag.PRINCIPAL)?.toString();
  }

  get trace() {
    const value = findRecord(this.#records, Tag.TRACE);
    return value && decodeTrace(value);
  }

  get idempotencyKey() {
    return findRecord(this.#records, Tag.IDEMPOTENCY_KEY);
  }

  get values() {
    const list = findRecord(this.#records, Tag.VALUES);
    return list ? decodeEntries(list) : [];
  }

  /** @param {string} name */
  value(name) {
    const entry = this.values.find(([own]) => own === name);
    return entry && Buffer.from(entry[1]).toString();
  }

  get user() {
    return this.value("cell-user");
  }

  get userName() {
    return this.value("cell-user-name");
  }

  get userEmail() {
    return this.value("cell-user-email");
  }

  /** @param {string} grant */
  may(grant) {
    return this.values.some(
      ([name, value]) => name === "cell-grant" && Buffer.from(value).toString() === grant,
    );
  }

  /** @param {unknown[]} parts */
  log(...parts) {
    const trace = this.trace;
    console.error(...parts, ...(trace ? [`trace=${trace.traceId}`] : []));
  }

  /**
   * @param {string} name
   * @param {Value} value
   */
  addHeader(name, value) {
    if (!this.#call.headers) {
      const text = "the headers have left; add them earlier, or add a trailer";
      throw new CellError(Status.FAILED_PRECONDITION, text);
    }
    this.#call.headers = appendValue(this.#call.headers, name, value);
  }

  /**
   * @param {string} name
   * @param {Value} value
   */
  addTrailer(name, value) {
    this.#call.trailers = appendValue(this.#call.trailers, name, value);
  }
}

/**
 * "cell-runtime/host" sets these, so only its users pay for an AsyncLocalStorage.
 * @type {{
 *   beforeServe?: () => Promise<void>,
 *   onCall?: (context: Context, call: ServerCall) => void,
 * }}
 */
const hooks = {};

module.exports = { CallContext, hooks };
