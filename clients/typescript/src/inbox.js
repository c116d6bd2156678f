// The receiving half of a stream. It grants credit as the program takes items.
"use strict";
/** @import { Frame } from "./frame.js" */
const { ProtocolError } = require("./error.js");
const { HEADER_BYTES, WINDOW_BYTES } = require("./frame.js");
const { takeMetadata } = require("./metadata.js");
const { Condition } = require("./wait.js");

/**
 * The credit that an item uses.
 * @param {Uint8Array} body
 */
function itemCost(body) {
  return body.length + HEADER_BYTES;
}

class Inbox {
  /** @type {{ body: Uint8Array, cost: number }[]} */
  #items = [];
  #credit = WINDOW_BYTES;
  #takenBytes = 0;
  #ended = false;
  /** @type {Error | undefined} */
  #error;
  #changed = new Condition();
  #grant;

  /** @param {(bytes: number) => void} grant */
  constructor(grant) {
    this.#grant = grant;
  }

  /** @param {Frame} item */
  push(item) {
    if (this.#ended) return;
    if (this.#credit <= 0) throw new ProtocolError(`call ${item.id} has an item without credit`);
    const cost = itemCost(item.body);
    takeMetadata(item);
    this.#credit -= cost;
    this.#items.push({ body: item.body, cost });
    this.#changed.notify();
  }

  /**
   * Ends the stream after the items that have arrived.
   * @param {Error} [error]
   */
  end(error) {
    this.#ended = true;
    this.#error ??= error;
    this.#changed.notify();
  }

  /**
   * Ends the stream now, and drops its unread items.
   * @param {Error} error
   */
  abort(error) {
    this.#items = [];
    this.end(error);
  }

  /**
   * @template T
   * @param {(body: Uint8Array) => T} decode
   */
  async *read(decode) {
    for (;;) {
      const item = this.#items.shift();
      if (item) {
        this.#release(item.cost);
        yield decode(item.body);
        continue;
      }
      if (this.#error) throw this.#error;
      if (this.#ended) return;
      await this.#changed.wait();
    }
  }

  /** @param {number} cost */
  #release(cost) {
    this.#takenBytes += cost;
    if (this.#ended || this.#takenBytes < WINDOW_BYTES / 2) return;
    this.#grant(this.#takenBytes);
    this.#credit += this.#takenBytes;
    this.#takenBytes = 0;
  }
}

module.exports = { Inbox, itemCost };
