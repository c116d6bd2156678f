// One call of a server. It runs the handler and sends exactly one terminal frame.
"use strict";
/** @import { Method, Source } from "./api.js" */
/** @import { Frame } from "./frame.js" */
/** @import { Handler, Server } from "./server.js" */
const { AsyncResource } = require("#node");
const { CallContext, hooks } = require("./context.js");
const { encodeDetails, Part } = require("./entries.js");
const { CellError, encodeText, isError, LIST_MAX_BYTES } = require("./error.js");
const { detailsAndMarks, markedError, SERVER_FAULT } = require("./error.js");
const { Status, tooLarge, wrapError } = require("./error.js");
const { EMPTY, Kind } = require("./frame.js");
const { Inbox } = require("./inbox.js");
const { takeMetadata } = require("./metadata.js");
const { Outbox } = require("./outbox.js");
const { Deadline } = require("./wait.js");

class ServerCall {
  /** @type {Uint8Array | undefined} An encoded list, until it has left. */
  headers = EMPTY;
  trailers = EMPTY;
  /** How many messages the handler has taken or given. */
  messages = 0;

  #server;
  #method;
  #request;
  /** @type {Inbox | undefined} */
  #inbox;
  /** @type {Outbox | undefined} */
  #outbox;
  /** @type {AbortController | undefined} */
  #controller;
  #ended = false;
  /** All calls arrive on one socket. In its scope, they would share each AsyncLocalStorage. */
  #scope = new AsyncResource("cell.call");

  /**
   * @param {Server} server
   * @param {Method} method
   * @param {Frame} request
   */
  constructor(server, method, request) {
    this.#server = server;
    this.#method = method;
    this.#request = request;
    this.deadline = new Deadline(request.timeoutNs / 1e6 || Infinity);
  }

  get signal() {
    return (this.#controller ??= new AbortController()).signal;
  }

  /** @param {Handler} handler */
  run(handler) {
    this.#scope.runInAsyncScope(this.#run, this, handler);
  }

  /** @param {Handler} handler */
  #run(handler) {
    const context = new CallContext(this, takeMetadata(this.#request));
    hooks.onCall?.(context, this);
    try {
      const result = handler(this.#input(), context);
      // A handler that answers at once needs no promise and no timer.
      if (this.#method.serverStreams || isThenable(result)) void this.#answerLater(result);
      else this.#reply(result);
    } catch (error) {
      this.#renewScope();
      this.#onThrow(error);
    }
  }

  /** Since Node 24, a scope has only the stores that were entered before it was made. */
  #renewScope() {
    this.#scope = new AsyncResource("cell.call");
  }

  /** @param {Frame} item */
  onItem(item) {
    // The host's stream carries every caller's calls, so one caller's mistake must not end it.
    if (this.#inbox) this.#inbox.push(item);
    else this.abort(new CellError(Status.INVALID_ARGUMENT, `${this.#method.name} takes no stream`));
  }

  onEnd() {
    this.#inbox?.end();
  }

  /** @param {number} bytes */
  onCredit(bytes) {
    this.#outbox?.grant(bytes);
  }

  /**
   * Fails the call and tells its handler.
   * @param {CellError} error
   */
  abort(error) {
    if (this.#ended) return;
    this.#inbox?.abort(error);
    const text = encodeText(error.message);
    const longText = encodeText(error.message, LIST_MAX_BYTES);
    this.#sendHeaders();
    this.#sendPart(Part.DETAILS, encodeDetails(detailsAndMarks(error)));
    if (longText.length > text.length) this.#sendPart(Part.TEXT, longText);
    this.#end(Kind.ERROR, error.status, text);
    this.#scope.runInAsyncScope(() => {
      (this.#controller ??= new AbortController()).abort(error);
    });
  }

  #input() {
    const { name, clientStreams, serverStreams } = this.#method;
    if (this.#request.kind === Kind.ONE_WAY && (clientStreams || serverStreams)) {
      throw new CellError(Status.INVALID_ARGUMENT, `${name} cannot be called one-way`);
    }
    if (!clientStreams) return this.#decode(this.#request.body);
    this.#inbox = new Inbox((bytes) => {
      this.#server.answer(this.#request, Kind.CREDIT, bytes);
    });
    return this.#inbox.read((body) => this.#decode(body));
  }

  /** @param {unknown} result */
  async #answerLater(result) {
    this.#renewScope();
    this.deadline.watch(() => {
      this.abort(
        new CellError(Status.DEADLINE_EXCEEDED, `${this.#method.name}: no answer in time`),
      );
    });
    try {
      const outbox = this.#method.serverStreams ? this.#openOutbox() : undefined;
      const output = await result;
      if (outbox)
        await outbox.write(/** @type {Source<unknown>} */ (output), (item) => this.#encode(item));
      else this.#reply(output);
    } catch (error) {
      this.#onThrow(error);
    }
  }

  #openOutbox() {
    this.#outbox = new Outbox();
    this.#outbox.confirm();
    this.#outbox.open(this.#server.hostLimits.window, (kind, body) => {
      this.#sendHeaders();
      if (kind === Kind.END) this.#end(kind, Status.OK, body);
      else this.#server.answer(this.#request, kind, 0, body);
    });
    return this.#outbox;
  }

  /** @param {unknown} message */
  #reply(message) {
    if (!this.#ended) this.#end(Kind.REPLY, Status.OK, this.#encode(message));
  }

  /** @param {Uint8Array} body */
  #decode(body) {
    this.messages++;
    try {
      return this.#method.input.decode(body);
    } catch (error) {
      throw wrapError(Status.INVALID_ARGUMENT, `request of ${this.#method.name}`, error);
    }
  }

  /** @param {unknown} message */
  #encode(message) {
    this.messages++;
    const body = this.#method.output.encode(message);
    const { messageMax } = this.#server.hostLimits;
    if (body.length <= messageMax) return body;
    const error = tooLarge(body.length, messageMax);
    throw markedError(error.status, error.message, [SERVER_FAULT]);
  }

  /** @param {unknown} error */
  #onThrow(error) {
    if (error instanceof CellError) {
      this.abort(error);
      return;
    }
    // Node's own functions throw an AbortError when the call's signal stops them.
    if (this.#ended && isError(error) && error.name === "AbortError") return;
    const text = `the handler of ${this.#method.name} failed`;
    console.error("%s:", text, error);
    this.abort(new CellError(Status.INTERNAL, `${text}; see the cell's log`));
  }

  /**
   * @param {number} kind
   * @param {number} status
   * @param {Uint8Array} body
   */
  #end(kind, status, body) {
    this.#ended = true;
    this.deadline.unwatch();
    this.#inbox?.end();
    this.#outbox?.close();
    this.#server.forget(this.#request.id);
    this.#sendHeaders();
    this.#sendPart(Part.TRAILERS, this.trailers);
    this.#server.answer(this.#request, kind, status, body);
  }

  #sendHeaders() {
    if (this.headers) this.#sendPart(Part.HEADERS, this.headers);
    this.headers = undefined;
  }

  /**
   * @param {number} part
   * @param {Uint8Array} body
   */
  #sendPart(part, body) {
    if (body.length > 0 && this.#server.hostLimits.context)
      this.#server.answer(this.#request, Kind.CONTEXT, part, body);
  }
}

/** @param {unknown} value */
function isThenable(value) {
  return (
    typeof value === "object" &&
    value !== null &&
    "then" in value &&
    typeof value.then === "function"
  );
}

module.exports = { ServerCall };
