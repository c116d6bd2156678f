// Joins fragments into messages, within the limits on unfinished bodies.
"use strict";
/** @import { Frame } from "./frame.js" */
const { CellError, ProtocolError, Status, tooLarge } = require("./error.js");
const { Flag } = require("./frame.js");

const UNFINISHED_MAX = 8;
const UNFINISHED_MAX_BYTES = 32 * 1024 * 1024;

class Assembler {
  /**
   * Unfinished messages by call id.
   * @type {Map<number, { message: Frame, received: number }>}
   */
  #unfinished = new Map();
  #heldBytes = 0;
  #messageMax;

  /** @param {number} messageMax */
  constructor(messageMax) {
    this.#messageMax = messageMax;
  }

  /** @param {number} id */
  has(id) {
    return this.#unfinished.has(id);
  }

  /**
   * Takes a request, reply or item frame. Returns the message once it is whole, with a body of
   * its own. Returns an error for the first frame of a refused message; the caller skips the rest.
   * @param {Frame} frame
   * @returns {Frame | CellError | undefined}
   */
  add(frame) {
    const entry = this.#unfinished.get(frame.id);
    if (!entry) return this.#begin(frame);

    const { message, received } = entry;
    entry.received += frame.body.length;
    const more = frame.flags & Flag.MORE;
    const fits = more ? entry.received < message.total : entry.received === message.total;
    const same =
      frame.kind === message.kind &&
      frame.channel === message.channel &&
      frame.code === message.code;
    if (!fits || !same || frame.total !== 0) throw mismatch(frame);
    if (!more) this.drop(frame.id);
    message.body.set(frame.body, received);
    return more ? undefined : message;
  }

  /**
   * Forgets the unfinished message of a call, and returns it.
   * @param {number} id
   */
  drop(id) {
    const message = this.#unfinished.get(id)?.message;
    if (!message) return undefined;
    this.#unfinished.delete(id);
    this.#heldBytes -= message.total;
    return message;
  }

  /** @param {Frame} frame */
  #begin(frame) {
    const { body, total } = frame;
    const more = frame.flags & Flag.MORE;
    if (more ? total <= body.length : total !== 0 && total !== body.length) throw mismatch(frame);
    const refusal = this.#refusal(frame);
    if (refusal) return refusal;

    frame.body = new Uint8Array(total || body.length);
    frame.body.set(body);
    if (!more) return frame;
    this.#unfinished.set(frame.id, { message: frame, received: body.length });
    this.#heldBytes += total;
    return undefined;
  }

  /** @param {Frame} frame */
  #refusal({ flags, total }) {
    if (total > this.#messageMax) return tooLarge(total, this.#messageMax);
    if (flags & Flag.MEMFD) {
      return new CellError(Status.RESOURCE_EXHAUSTED, "this runtime accepts no payloads");
    }
    const full =
      this.#unfinished.size >= UNFINISHED_MAX || this.#heldBytes + total > UNFINISHED_MAX_BYTES;
    if (flags & Flag.MORE && full) {
      return new CellError(Status.RESOURCE_EXHAUSTED, "too many unfinished messages");
    }
    return undefined;
  }
}

/** @param {Frame} frame */
function mismatch(frame) {
  return new ProtocolError(`the fragments of call ${frame.id} do not add up`);
}

module.exports = { Assembler };
