// The sending half of a stream. It holds the program back while there is no credit.
"use strict";
/** @import { Source } from "./api.js" */
const { EMPTY, Kind } = require("./frame.js");
const { itemCost } = require("./inbox.js");
const { Condition } = require("./wait.js");

/** @typedef {{ kind: number, body: Uint8Array }} Entry An item, or the end. */

class Outbox {
  /** @type {Entry[]} */
  #unsent = [];
  /**
   * Sent entries, for a retry. Any answer confirms them, so they fill at most one window.
   * @type {Entry[] | undefined}
   */
  #unconfirmed = [];
  /** @type {((kind: number, body: Uint8Array) => void) | undefined} */
  #send;
  #credit = 0;
  #closed = false;
  #changed = new Condition();

  /**
   * @param {number} window
   * @param {(kind: number, body: Uint8Array) => void} send
   */
  open(window, send) {
    this.#send = send;
    this.#credit = window;
    this.#flush();
  }

  /** @param {number} bytes */
  grant(bytes) {
    this.#credit += bytes;
    this.#flush();
  }

  /** Forgets the sent entries. The stream cannot be retried after this. */
  confirm() {
    this.#unconfirmed = undefined;
  }

  /** Stops sending. The next open() starts from the first item. */
  rewind() {
    this.#send = undefined;
    this.#unsent = [...(this.#unconfirmed?.splice(0) ?? []), ...this.#unsent];
  }

  close() {
    this.#closed = true;
    this.#send = undefined;
    this.#changed.notify();
  }

  /**
   * Sends all messages and then the end. Stops early if the outbox is closed.
   * @param {Source<unknown>} messages
   * @param {(message: unknown) => Uint8Array} encode
   */
  async write(messages, encode) {
    for await (const message of messages) {
      this.#unsent.push({ kind: Kind.ITEM, body: encode(message) });
      this.#flush();
      while (this.#unsent.length > 0 && !this.#closed) await this.#changed.wait();
      if (this.#closed) return;
    }
    this.#unsent.push({ kind: Kind.END, body: EMPTY });
    this.#flush();
  }

  #flush() {
    for (let entry; (entry = this.#unsent[0]);) {
      if (!this.#send || (entry.kind === Kind.ITEM && this.#credit <= 0)) return;
      this.#unsent.shift();
      this.#unconfirmed?.push(entry);
      this.#credit -= itemCost(entry.body);
      this.#send(entry.kind, entry.body);
    }
    this.#changed.notify();
  }
}

module.exports = { Outbox };
