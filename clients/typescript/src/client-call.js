// One call of a client, through all its attempts.
"use strict";
/** @import { CallOptions, Entry, Method } from "./api.js" */
/** @import { Channel } from "./client.js" */
/** @import { Connection } from "./connection.js" */
/** @import { Limits } from "./frame.js" */
const { checkSource, signalsOf, timeoutOf } = require("./arguments.js");
const { decodeEntries, Part } = require("./entries.js");
const {
  CellError,
  decodeText,
  isError,
  LIST_MAX_BYTES,
  markedError,
  PASSED_ON,
  ProtocolError,
  Status,
  tooLarge,
  wrapError,
} = require("./error.js");
const { EMPTY, Flag, Frame, Kind } = require("./frame.js");
const { Inbox } = require("./inbox.js");
const { dropValues, encodeMetadata, encodeValues, takeMetadata } = require("./metadata.js");
const { Outbox } = require("./outbox.js");
const { Deadline, unwatchSignal, watchSignal } = require("./wait.js");

// The same retry policy as libcell's.
const RETRIES_MAX = 8;
const RETRY_MIN_MS = 100;
const RETRY_MAX_MS = 5000;
/** A longer timeout is sent as none, so that the server's clock cannot overflow. */
const TIMEOUT_MAX_NS = 2 ** 62;

/** @template Out */
class ClientCall {
  /** The id on the current connection, or 0 while the call waits for one. */
  id = 0;

  #channel;
  #input;
  #body;
  #flags;
  #valuesSize;
  #reply;
  /** @type {Entry[] | undefined} This and the long text are for the error that follows. */
  #details;
  #longText = "";
  #deadline;
  #signals;
  #outbox;
  /** @type {Inbox | undefined} */
  #inbox;
  /** @type {{ resolve(body: Uint8Array): void, reject(error: Error): void } | undefined} */
  #promise;
  /** @type {Connection | undefined} */
  #connection;
  /** @type {NodeJS.Timeout | undefined} */
  #retryTimer;
  #retries = 0;
  /** Whether a server that may have begun the call was lost. */
  #wasTaken = false;
  #answered = false;

  /**
   * Checks the arguments. reply() or items() starts the call.
   * @param {Channel} channel
   * @param {number} kind REQUEST or ONE_WAY.
   * @param {Method<unknown, Out>} method
   * @param {unknown} input
   * @param {CallOptions} [options]
   */
  constructor(channel, kind, method, input, options = {}) {
    this.kind = kind;
    this.method = method;
    this.#channel = channel;
    this.#input = method.clientStreams ? checkSource(method, input) : [];
    this.#outbox = method.clientStreams ? new Outbox() : undefined;

    const streams = method.clientStreams || method.serverStreams;
    this.#deadline = new Deadline(timeoutOf(options, streams ? Infinity : channel.timeoutMs));
    this.#signals = signalsOf(options);

    this.#reply = options.reply;
    if (this.#reply) Object.assign(this.#reply, { headers: [], trailers: [] });
    const values = encodeValues(options);
    this.#valuesSize = values.length;
    const trace = options.trace ?? options.parent?.trace;
    const metadata = encodeMetadata(trace, options.idempotencyKey, values);
    const message = method.clientStreams ? EMPTY : this.#encode(input);
    this.#body = metadata ? Buffer.concat([metadata, message]) : message;
    this.#flags = (metadata ? Flag.METADATA : 0) | (method.idempotent ? Flag.IDEMPOTENT : 0);
  }

  /** @returns {Promise<Uint8Array>} */
  reply() {
    return new Promise((resolve, reject) => {
      this.#promise = { resolve, reject };
      this.#start();
    });
  }

  items() {
    this.#inbox = new Inbox((bytes) => {
      this.#send(Kind.CREDIT, bytes, EMPTY);
    });
    this.#start();
    return this.#inbox.read((body) => this.decode(body));
  }

  /** @param {Uint8Array} body */
  decode(body) {
    try {
      return this.method.output.decode(body);
    } catch (error) {
      throw wrapError(Status.INTERNAL, `reply of ${this.method.name}`, error);
    }
  }

  /** @param {unknown} message */
  #encode(message) {
    try {
      return this.method.input.encode(message);
    } catch (error) {
      throw wrapError(Status.INVALID_ARGUMENT, this.method.name, error);
    }
  }

  #start() {
    const aborted = this.#signals.find((signal) => signal.aborted);
    if (aborted) {
      this.onAbort(aborted.reason);
      return;
    }
    this.#channel.calls.add(this);
    for (const signal of this.#signals) watchSignal(signal, this);
    this.#deadline.watch(() => {
      this.abort(this.#timeoutError());
    });
    this.#attempt();
    this.#outbox
      ?.write(this.#input, (message) => this.#encode(message))
      .catch((/** @type {unknown} */ error) => {
        if (this.#channel.calls.has(this)) this.abort(toError(error));
      });
  }

  #attempt() {
    try {
      this.#connection = this.#channel.connect();
      this.#connection.add(this);
    } catch (error) {
      this.fail(toError(error));
    }
  }

  /**
   * Sends the request. Returns false if the call has failed instead.
   * @param {number} id
   * @param {Limits} limits The server's.
   */
  sendRequest(id, limits) {
    const timeoutNs = Math.ceil(this.#deadline.remainingMs * 1e6);
    if (timeoutNs === 0 || this.#body.length > limits.messageMax) {
      this.fail(
        timeoutNs === 0 ? this.#timeoutError() : tooLarge(this.#body.length, limits.messageMax),
      );
      return false;
    }
    const frame = new Frame(this.kind, this.method.channel, id, this.method.hash, this.#body);
    if (this.#valuesSize && !limits.context) frame.body = dropValues(this.#body, this.#valuesSize);
    frame.flags = this.#flags;
    // The deadline of a one-way call limits its sending, not its handler.
    if (this.kind === Kind.REQUEST && timeoutNs < TIMEOUT_MAX_NS) frame.timeoutNs = timeoutNs;
    this.id = id;
    this.#connection?.send(frame);
    return true;
  }

  /** @param {Limits} limits The server's. */
  sendItems(limits) {
    this.#outbox?.open(limits.window, (kind, body) => {
      if (body.length > limits.messageMax) this.abort(tooLarge(body.length, limits.messageMax));
      else this.#send(kind, 0, body);
    });
  }

  /**
   * @param {number} kind
   * @param {number} code
   * @param {Uint8Array} body
   */
  #send(kind, code, body) {
    this.#connection?.send(new Frame(kind, this.method.channel, this.id, code, body));
  }

  /** @param {Frame} frame An item or credit. */
  onStreamFrame(frame) {
    this.#answered = true;
    this.#outbox?.confirm();
    if (frame.kind === Kind.ITEM && this.#inbox) this.#inbox.push(frame);
    else if (frame.kind === Kind.CREDIT && (this.#outbox || this.#inbox))
      this.#outbox?.grant(frame.code);
    else throw new ProtocolError(`call ${frame.id} is not a stream`);
  }

  /** @param {Frame} frame A context frame. */
  onPart({ code, body }) {
    if (code === Part.TEXT) this.#longText = decodeText(body, LIST_MAX_BYTES);
    else if (code === Part.DETAILS) this.#details = decodeEntries(body);
    else if (code === Part.HEADERS && this.#reply) this.#reply.headers = decodeEntries(body);
    else if (code === Part.TRAILERS && this.#reply) this.#reply.trailers = decodeEntries(body);
  }

  /** @param {Frame} frame A reply, an error or an end. */
  onTerminal(frame) {
    takeMetadata(frame);
    this.#connection?.forget(this);
    if (frame.kind !== Kind.REPLY && frame.code !== Status.OK) {
      // The server knows only the hash of a method that it lacks.
      const hash = this.method.hash.toString(16).padStart(8, "0");
      const text = this.#longText || decodeText(frame.body);
      const named =
        frame.code === Status.UNIMPLEMENTED ? text.replace(hash, this.method.name) : text;
      this.fail(markedError(frame.code, named, [...(this.#details ?? []), PASSED_ON]));
    } else if (frame.kind === (this.#inbox ? Kind.END : Kind.REPLY)) {
      this.succeed(frame.body);
    } else {
      this.fail(
        new CellError(
          Status.INTERNAL,
          `${this.method.name}: the server has another kind of method by this name`,
        ),
      );
    }
  }

  /**
   * The connection has given the call up. Retries it if that is safe.
   * @param {CellError} error
   * @param {boolean} taken Whether the server may have begun the call.
   */
  onLost(error, taken) {
    this.#connection = undefined;
    this.id = 0;
    this.#details = undefined;
    this.#longText = "";
    // Only one retry after a loss: the call itself may be what kills its servers.
    const safe = !this.#answered && (!taken || (this.method.idempotent && !this.#wasTaken));
    this.#wasTaken ||= taken;
    const pauseMs = !taken && this.#retries === 0 ? 0 : backoffMs(this.#retries);
    const worthwhile =
      error.status === Status.UNAVAILABLE &&
      this.#retries < RETRIES_MAX &&
      pauseMs <= this.#deadline.remainingMs;
    if (!safe || !worthwhile) {
      this.fail(error);
      return;
    }
    this.#retries++;
    this.#outbox?.rewind();
    if (pauseMs === 0) this.#attempt();
    else
      this.#retryTimer = setTimeout(() => {
        this.#attempt();
      }, pauseMs);
  }

  /** @param {unknown} reason */
  onAbort(reason) {
    const timedOut =
      reason instanceof CellError
        ? reason.status === Status.DEADLINE_EXCEEDED
        : isError(reason) && reason.name === "TimeoutError";
    const status = timedOut ? Status.DEADLINE_EXCEEDED : Status.CANCELLED;
    this.abort(wrapError(status, `${this.method.name}: cancelled`, reason));
  }

  /** @param {Uint8Array} body */
  succeed(body) {
    this.release();
    this.#promise?.resolve(body);
    this.#inbox?.end();
  }

  /**
   * Fails the call after the items that have arrived.
   * @param {Error} error
   */
  fail(error) {
    this.release();
    this.#promise?.reject(error);
    this.#inbox?.end(error);
  }

  /**
   * Fails the call at once.
   * @param {Error} error
   */
  abort(error) {
    this.#inbox?.abort(error);
    this.fail(error);
  }

  /** Frees all that the call holds. Cancels it if the server has not ended it. */
  release() {
    if (!this.#channel.calls.delete(this)) return;
    for (const signal of this.#signals) unwatchSignal(signal, this);
    this.#deadline.unwatch();
    clearTimeout(this.#retryTimer);
    this.#outbox?.close();
    this.#connection?.cancel(this);
    this.#connection = undefined;
  }

  #timeoutError() {
    return new CellError(Status.DEADLINE_EXCEEDED, `${this.method.name}: no answer in time`);
  }
}

/** @param {number} retries */
function backoffMs(retries) {
  return Math.min(RETRY_MIN_MS * 2 ** retries, RETRY_MAX_MS) * (0.5 + Math.random() / 2);
}

/** @param {unknown} thrown */
function toError(thrown) {
  return isError(thrown) ? thrown : wrapError(Status.UNKNOWN, "the call failed", thrown);
}

module.exports = { ClientCall };
