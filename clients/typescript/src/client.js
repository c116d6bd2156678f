// The client of one cell. It gives each call a connection.
"use strict";
/** @import * as api from "./api.js" */
/** @import { CallOptions, ClientOptions, Method, Source, Stream } from "./api.js" */
const { nextTurn } = require("#node");
const { ClientCall } = require("./client-call.js");
const { Connection } = require("./connection.js");
const { CellError, Status } = require("./error.js");
const { Kind } = require("./frame.js");
const { chain } = require("./intercept.js");
const { findAddress, findRundir } = require("./rundir.js");

const DEFAULT_TIMEOUT_MS = 30_000;
const TARGET = /^[a-z][a-z0-9-]*(@[!-~]+)?$/;

/** The open calls of a client, and the connection that takes new ones. */
class Channel {
  /** @type {Set<ClientCall<unknown>>} */
  calls = new Set();
  /** @type {Connection | undefined} */
  #connection;
  #closed = false;
  #target;
  #rundir;

  /**
   * @param {string} target
   * @param {ClientOptions} options
   */
  constructor(target, options) {
    this.#target = target;
    this.#rundir = options.rundir;
    this.timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  }

  connect() {
    if (this.#closed) throw this.#closedError();
    if (!this.#connection?.takesCalls) {
      const address = findAddress(this.#target, this.#rundir ?? findRundir());
      this.#connection = new Connection(this.#target, address);
    }
    return this.#connection;
  }

  close() {
    this.#closed = true;
    for (const call of this.calls) call.abort(this.#closedError());
    // A draining connection has closed with its last call.
    this.#connection?.close();
  }

  #closedError() {
    return new CellError(Status.CANCELLED, `${this.#target}: the client is closed`);
  }
}

class Client {
  #channel;
  #chain;

  /**
   * @param {string} target
   * @param {ClientOptions} [options]
   */
  constructor(target, options = {}) {
    if (typeof target !== "string" || !TARGET.test(target)) {
      throw new CellError(
        Status.INVALID_ARGUMENT,
        `${JSON.stringify(target)} is not a cell's name: expected "cell" or "cell@node"`,
      );
    }
    this.#channel = new Channel(target, options);
    if (!options.interceptors?.length) return;
    this.#chain = chain(options.interceptors, ({ method, input, options, oneWay }) => {
      if (method.serverStreams) return this.#stream(method, input, options);
      return oneWay ? this.#send(method, input, options) : this.#call(method, input, options);
    });
  }

  /** @type {api.Client["call"]} */
  call(method, input, options = {}) {
    if (!this.#chain) return this.#call(method, input, options);
    return /** @type {Promise<never>} */ (this.#chain({ method, input, options, oneWay: false }));
  }

  /** @type {api.Client["stream"]} */
  stream(method, input, options = {}) {
    const run = this.#chain;
    if (!run) return this.#stream(method, input, options);
    return (async function* () {
      yield* /** @type {Stream<never>} */ (await run({ method, input, options, oneWay: false }));
    })();
  }

  /** @type {api.Client["send"]} */
  send(method, input, options = {}) {
    if (!this.#chain) return this.#send(method, input, options);
    return /** @type {Promise<void>} */ (this.#chain({ method, input, options, oneWay: true }));
  }

  /**
   * @template In, Out
   * @param {Method<In, Out>} method
   * @param {In | Source<In>} input
   * @param {CallOptions} [options]
   */
  async #call(method, input, options) {
    const call = new ClientCall(this.#channel, Kind.REQUEST, method, input, options);
    return call.decode(await call.reply().catch(rethrow));
  }

  /**
   * @template In, Out
   * @param {Method<In, Out>} method
   * @param {In | Source<In>} input
   * @param {CallOptions} [options]
   */
  async *#stream(method, input, options) {
    const call = new ClientCall(this.#channel, Kind.REQUEST, method, input, options);
    try {
      yield* call.items();
    } catch (error) {
      rethrow(error);
    } finally {
      call.release();
    }
  }

  /**
   * @template In
   * @param {Method<In>} method
   * @param {In} request
   * @param {CallOptions} [options]
   */
  async #send(method, request, options) {
    await new ClientCall(this.#channel, Kind.ONE_WAY, method, request, options)
      .reply()
      .catch(rethrow);
    // A write may finish at once. A loop of sends must still let Node read a goaway.
    await nextTurn();
  }

  close() {
    this.#channel.close();
  }
}

/**
 * Throws an error with the stack of the awaiting caller, in place of a socket's or a timer's.
 * @param {unknown} error
 * @returns {never}
 */
function rethrow(error) {
  if (error instanceof CellError) Error.captureStackTrace(error, rethrow);
  throw error;
}

module.exports = { Channel, Client };
