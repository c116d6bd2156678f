// A client's connection to one instance of a cell.
"use strict";
const { Assembler } = require("./assembler.js");
const { CellError, decodeText, ProtocolError, Status, wrapError } = require("./error.js");
const { markedError, PASSED_ON, SERVER_FAULT } = require("./error.js");
const { EMPTY, Frame, Kind, MESSAGE_MAX_BYTES, WINDOW_BYTES } = require("./frame.js");
const { Transport } = require("./transport.js");

/** @typedef {import("./client-call.js").ClientCall<unknown>} Call */

const LIMITS = {
  messageMax: MESSAGE_MAX_BYTES,
  callsMax: 1024,
  window: WINDOW_BYTES,
  context: true,
};
/** An unfinished write keeps Node alive. It gets this long once no call needs it. */
const LINGER_MS = 1000;
/** @type {Set<number>} */
const SERVER_KINDS = new Set([Kind.REPLY, Kind.ERROR, Kind.ITEM, Kind.END, Kind.CREDIT]);

class Connection {
  /** False after a goaway, and once closed. */
  takesCalls = true;

  /** @type {Set<Call>} Calls that wait for the hello, a free slot or room to write. */
  #waiting = new Set();
  /** @type {Map<number, Call>} Calls that wait for their terminal frame. */
  #active = new Map();
  /** @type {Map<number, Call>} One-way calls that wait for their write to finish. */
  #oneWay = new Map();
  /** @type {Set<number>} A cancelled call holds its slot until its terminal frame comes. */
  #cancelled = new Set();
  #lastId = 0;
  #assembler = new Assembler(LIMITS.messageMax);
  /** @type {NodeJS.Timeout | undefined} */
  #lingerTimer;
  #target;
  #transport;

  /**
   * @param {string} target
   * @param {{ path: string, preamble: string }} address
   */
  constructor(target, address) {
    this.#target = target;
    this.#transport = new Transport(address, LIMITS, this);
  }

  /** @param {Call} call */
  add(call) {
    if (this.#isIdle) this.#transport.setBusy(true);
    clearTimeout(this.#lingerTimer);
    this.#waiting.add(call);
    this.#startWaiting();
  }

  /** @param {Frame} frame */
  send(frame) {
    this.#transport.send(frame);
  }

  /**
   * Frees the slot of a call that the server has ended.
   * @param {Call} call
   */
  forget(call) {
    this.#active.delete(call.id);
    this.#assembler.drop(call.id);
  }

  /**
   * Removes a call. Tells the server if it still works on it.
   * @param {Call} call
   */
  cancel(call) {
    this.#waiting.delete(call);
    this.#oneWay.delete(call.id);
    if (this.#active.has(call.id)) {
      this.forget(call);
      this.#cancelled.add(call.id);
      this.send(new Frame(Kind.CANCEL, call.method.channel, call.id));
    }
    this.#checkIdle();
  }

  close() {
    this.takesCalls = false;
    clearTimeout(this.#lingerTimer);
    this.#transport.close();
  }

  get #isIdle() {
    return this.#waiting.size + this.#active.size + this.#oneWay.size === 0;
  }

  #checkIdle() {
    if (!this.#isIdle) return;
    this.#transport.setBusy(false);
    if (!this.takesCalls) {
      this.close();
    } else if (this.#transport.isWriting) {
      this.#lingerTimer = setTimeout(() => {
        if (this.#transport.isWriting) this.close();
      }, LINGER_MS).unref();
    }
  }

  #startWaiting() {
    const limits = this.#transport.peer;
    if (!limits) return;
    for (const call of this.#waiting) {
      const inFlight = this.#active.size + this.#cancelled.size;
      if (inFlight >= limits.callsMax || this.#transport.isCongested) return;
      this.#waiting.delete(call);
      if (!call.sendRequest(++this.#lastId, limits)) continue;
      (call.kind === Kind.ONE_WAY ? this.#oneWay : this.#active).set(call.id, call);
      call.sendItems(limits);
    }
  }

  onProgress() {
    for (const [id, call] of this.#oneWay) {
      if (id > this.#transport.lastIdWritten) break;
      call.succeed(EMPTY);
    }
    this.#startWaiting();
  }

  /** @param {Frame} frame */
  onFrame(frame) {
    if (frame.kind === Kind.GOAWAY) {
      this.#onGoaway(frame);
      return;
    }
    if (frame.kind === Kind.CONTEXT) {
      this.#active.get(frame.id)?.onPart(frame);
      return;
    }
    if (!SERVER_KINDS.has(frame.kind))
      throw new ProtocolError(`an unexpected frame of kind ${frame.kind}`);
    if (frame.id > this.#lastId) throw new ProtocolError(`call ${frame.id} never began`);

    const isTerminal = frame.kind !== Kind.ITEM && frame.kind !== Kind.CREDIT;
    const call = this.#active.get(frame.id);
    if (!call) {
      if (isTerminal) this.#cancelled.delete(frame.id);
      return;
    }
    if (frame.kind === Kind.END && frame.code === Status.OK && this.#assembler.has(frame.id)) {
      throw new ProtocolError(`call ${frame.id} ends within an item`);
    }
    const whole = frame.isMessage ? this.#assembler.add(frame) : frame;
    if (whole instanceof CellError) {
      if (isTerminal) this.forget(call);
      call.fail(whole);
    } else if (whole) {
      if (isTerminal) call.onTerminal(whole);
      else call.onStreamFrame(whole);
    }
  }

  /** @param {Frame} frame */
  #onGoaway({ id, code, body }) {
    this.takesCalls = false;
    if (code === Status.OK) {
      for (const call of this.#takeCallsAbove(id)) {
        call.onLost(
          new CellError(Status.UNAVAILABLE, `${this.#target}: the instance retires`),
          false,
        );
      }
    } else if (id === 0) {
      this.#failAll(() => markedError(code, decodeText(body), [PASSED_ON, SERVER_FAULT]));
    } else {
      this.#loseAll(id, () => markedError(code, decodeText(body), [PASSED_ON, SERVER_FAULT]));
    }
    this.#checkIdle();
  }

  /** @param {NodeJS.ErrnoException} [cause] */
  onClose(cause) {
    this.close();
    const target = this.#target;
    if (cause instanceof ProtocolError) {
      this.#failAll(() => wrapError(Status.UNAVAILABLE, `${target} broke the protocol`, cause));
    } else if (cause?.code === "EACCES" || cause?.code === "EPERM") {
      this.#failAll(() =>
        wrapError(Status.PERMISSION_DENIED, `${target}: permission denied`, cause),
      );
    } else if (
      cause?.syscall === "connect" &&
      cause.code !== "EAGAIN" &&
      cause.code !== "ECONNRESET"
    ) {
      this.#failAll(() =>
        wrapError(Status.UNAVAILABLE, `${target}: no node answers (run: cell up)`, cause),
      );
    } else {
      this.#loseAll(this.#transport.lastIdSent, () =>
        wrapError(Status.UNAVAILABLE, `${target}: the connection was lost`, cause),
      );
    }
  }

  /** @param {() => CellError} makeError */
  #failAll(makeError) {
    for (const call of this.#takeCallsAbove(0)) call.fail(makeError());
  }

  /**
   * @param {number} lastTaken The server has begun no call with a higher id.
   * @param {() => CellError} makeError
   */
  #loseAll(lastTaken, makeError) {
    for (const call of this.#takeCallsAbove(0))
      call.onLost(makeError(), call.id > 0 && call.id <= lastTaken);
  }

  /**
   * Removes the calls with a higher id and those that have none yet. Returns them in order.
   * @param {number} id
   */
  #takeCallsAbove(id) {
    const sent = [...this.#active.values(), ...this.#oneWay.values()]
      .filter((call) => call.id > id)
      .sort((a, b) => a.id - b.id);
    for (const call of sent) {
      this.forget(call);
      this.#oneWay.delete(call.id);
    }
    const calls = [...sent, ...this.#waiting];
    this.#waiting.clear();
    return calls;
  }
}

module.exports = { Connection };
