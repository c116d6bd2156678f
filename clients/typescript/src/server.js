// Serves the stream of calls that cell-host(8) gives a program.
"use strict";
/** @import * as api from "./api.js" */
const { Assembler } = require("./assembler.js");
const { hooks } = require("./context.js");
const { CellError, encodeText, ProtocolError, Status, wrapError } = require("./error.js");
const { Frame, Kind, MESSAGE_MAX_BYTES, WINDOW_BYTES } = require("./frame.js");
const { chain } = require("./intercept.js");
const { opsService } = require("./ops.js");
const { ServerCall } = require("./server-call.js");
const { Transport } = require("./transport.js");

/** @typedef {(input: unknown, context: api.Context) => unknown} Handler */
/** @typedef {{ method: api.Method, handler: Handler }} Route */

/** The host adds metadata to a request, so a body may be a little longer than a message. */
const LIMITS = {
  messageMax: MESSAGE_MAX_BYTES + 1024,
  callsMax: 65536,
  window: WINDOW_BYTES,
  context: true,
};

/** @type {typeof api.serve} */
async function serve(services, options = {}) {
  const list = [services].flat();
  const routes = buildRoutes(list, options);
  const path = process.env.CELL_HOST_SOCKET;
  if (!path) {
    throw new CellError(
      Status.FAILED_PRECONDITION,
      'CELL_HOST_SOCKET is not set: put "language = typescript" in the manifest, and run: cell run .',
    );
  }
  if (hooks.beforeServe) await hooks.beforeServe();
  /** @type {NodeJS.ErrnoException | undefined} */
  const error = await new Promise((resolve) => new Server(path, routes, resolve));
  // A reset only means that the host closed the stream before it had read everything.
  if (error && error.code !== "ECONNRESET") throw wrapError(Status.UNAVAILABLE, "cell-host", error);
}

/**
 * @param {number} channel
 * @param {number} hash
 */
function routeKey(channel, hash) {
  return channel * 2 ** 32 + hash;
}

/**
 * @param {api.Method} method
 * @param {Handler} handler
 * @param {api.ServeOptions["interceptors"]} interceptors
 * @returns {Handler}
 */
function intercept(method, handler, interceptors) {
  if (!interceptors?.length) return handler;
  const run = chain(interceptors, ({ input, context }) => handler(input, context));
  return (input, context) => run({ method, input, context });
}

/**
 * @param {api.Service[]} services
 * @param {api.ServeOptions} options
 */
function buildRoutes(services, options) {
  const ops = opsService(services, options);
  /** @type {Map<number, Route>} */
  const routes = new Map();
  for (const { methods, handlers } of [...services, ops]) {
    const interceptors = handlers === ops.handlers ? [] : options.interceptors;
    for (const [name, method] of Object.entries(methods)) {
      const handler = /** @type {Record<string, Handler>} */ (handlers)[name];
      if (typeof handler !== "function") {
        throw new CellError(Status.INVALID_ARGUMENT, `${method.name} has no handler "${name}"`);
      }
      const key = routeKey(method.channel, method.hash);
      const other = routes.get(key)?.method.name;
      if (other)
        throw new CellError(Status.ALREADY_EXISTS, `${method.name} has the hash of ${other}`);
      routes.set(key, { method, handler: intercept(method, handler.bind(handlers), interceptors) });
    }
  }
  return routes;
}

class Server {
  /** @type {Map<number, ServerCall>} */
  #calls = new Map();
  #assembler = new Assembler(LIMITS.messageMax);
  #lastId = 0;
  #routes;
  #onDone;
  #transport;

  /**
   * @param {string} path
   * @param {Map<number, Route>} routes
   * @param {(error?: Error) => void} onDone
   */
  constructor(path, routes, onDone) {
    this.#routes = routes;
    this.#onDone = onDone;
    this.#transport = new Transport({ path, preamble: "" }, LIMITS, this);
  }

  get hostLimits() {
    return this.#transport.peer ?? LIMITS;
  }

  /**
   * Sends a frame of a call, unless the call is one-way.
   * @param {Frame} request
   * @param {number} kind
   * @param {number} code
   * @param {Uint8Array} [body]
   */
  answer(request, kind, code, body) {
    if (request.kind === Kind.ONE_WAY) return;
    this.#transport.send(new Frame(kind, request.channel, request.id, code, body));
  }

  /** @param {number} id */
  forget(id) {
    this.#calls.delete(id);
    this.#assembler.drop(id);
  }

  /** @param {Frame} frame */
  onFrame(frame) {
    if (frame.isRequest) {
      this.#onRequest(frame);
      return;
    }
    if (frame.id > this.#lastId) throw new ProtocolError(`call ${frame.id} never began`);
    const call = this.#calls.get(frame.id);
    switch (frame.kind) {
      case Kind.ITEM:
        if (call) this.#onItem(call, frame);
        break;
      case Kind.END:
        if (call && this.#assembler.has(frame.id))
          throw new ProtocolError(`call ${frame.id} ends within an item`);
        call?.onEnd();
        break;
      case Kind.CREDIT:
        call?.onCredit(frame.code);
        break;
      case Kind.CANCEL:
        this.#onCancel(frame.id);
        break;
      default:
        throw new ProtocolError(`an unexpected frame of kind ${frame.kind}`);
    }
  }

  /** @param {Error} [error] */
  onClose(error) {
    for (const call of this.#calls.values())
      call.abort(new CellError(Status.CANCELLED, "the cell stops"));
    this.#onDone(error);
  }

  /** @param {Frame} frame */
  #onRequest(frame) {
    if (frame.id > this.#lastId) {
      this.#lastId = frame.id;
    } else if (!this.#assembler.has(frame.id)) {
      // The later fragments of a refused or cancelled request have no total.
      if (frame.total === 0 && frame.body.length > 0 && !this.#calls.has(frame.id)) return;
      throw new ProtocolError(`call ${frame.id} begins after call ${this.#lastId}`);
    }
    const request = this.#assembler.add(frame);
    if (request instanceof CellError) this.#refuse(frame, request.status, request.message);
    else if (request) this.#dispatch(request);
  }

  /** @param {Frame} request */
  #dispatch(request) {
    const route = this.#routes.get(routeKey(request.channel, request.code));
    if (!route) {
      const hash = request.code.toString(16).padStart(8, "0");
      this.#refuse(
        request,
        Status.UNIMPLEMENTED,
        `no method ${hash} on channel ${request.channel}`,
      );
    } else if (this.#calls.size >= LIMITS.callsMax) {
      this.#refuse(request, Status.RESOURCE_EXHAUSTED, `${LIMITS.callsMax} calls are in flight`);
    } else {
      const call = new ServerCall(this, route.method, request);
      this.#calls.set(request.id, call);
      call.run(route.handler);
    }
  }

  /**
   * @param {ServerCall} call
   * @param {Frame} frame
   */
  #onItem(call, frame) {
    const item = this.#assembler.add(frame);
    if (item instanceof CellError) call.abort(item);
    else if (item) call.onItem(item);
  }

  /** @param {number} id */
  #onCancel(id) {
    const text = "the caller cancelled the call";
    this.#calls.get(id)?.abort(new CellError(Status.CANCELLED, text));
    const unfinished = this.#assembler.drop(id);
    if (unfinished) this.#refuse(unfinished, Status.CANCELLED, text);
  }

  /**
   * @param {Frame} request
   * @param {api.Status} status
   * @param {string} text
   */
  #refuse(request, status, text) {
    this.answer(request, Kind.ERROR, status, encodeText(text));
  }
}

module.exports = { serve, Server };
