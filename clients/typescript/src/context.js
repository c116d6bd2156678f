// A handler's view of its call. Each part costs nothing until the handler asks for it.
"use strict";
/** @import { Context } from "./api.js" */
/** @import { ServerCall } from "./server-call.js" */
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
}

module.exports = { CallContext };
