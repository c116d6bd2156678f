// A Unix stream that carries frames.
//
// All frames of one turn of the event loop leave in one write. Messages leave whole and in
// order, so the peer never holds more than one unfinished body.
"use strict";
/** @import { Frame, Limits } from "./frame.js" */
const { Socket } = require("#node");
const { ProtocolError } = require("./error.js");
const { decodeFrame, decodeHello, encodeFrame, encodeHello } = require("./frame.js");

const HIGH_WATER_BYTES = 256 * 1024;
const NOTHING = Buffer.alloc(0);
/** All sockets read into this buffer. Each read is consumed before the next one begins. */
const readBuffer = Buffer.allocUnsafeSlow(256 * 1024);

/**
 * @typedef {object} Listener
 * @property {(frame: Frame) => void} onFrame The body is valid only during this call.
 * @property {() => void} [onProgress] A read or a write has finished.
 * @property {(error?: NodeJS.ErrnoException) => void} onClose
 */

/** Keeps reading after a failed write, because the peer may have said why it closed. */
class DrainingSocket extends Socket {
  writeFailed = false;

  /**
   * @override
   * @param {Buffer} chunk
   * @param {BufferEncoding} encoding
   * @param {() => void} callback
   */
  _write(chunk, encoding, callback) {
    super._write(chunk, encoding, (error) => {
      if (error) this.writeFailed = true;
      callback();
    });
  }
}

class Transport {
  /** @type {Limits | undefined} The peer's limits, once its hello has arrived. */
  peer;
  /** No request with a higher id has reached the kernel. */
  lastIdSent = 0;
  /** All requests up to this id have reached the kernel in full. */
  lastIdWritten = 0;

  #socket;
  #listener;
  #unread = NOTHING;
  /** @type {Frame[]} */
  #queue = [];
  #queuedBytes = 0;
  #lastIdQueued = 0;
  /** A write is scheduled or under way. The first one is the hello. */
  #writing = true;

  /**
   * @param {{ path: string, preamble: string }} address
   * @param {Limits} limits
   * @param {Listener} listener
   */
  constructor({ path, preamble }, limits, listener) {
    const onread = { buffer: readBuffer, callback: this.#onRead.bind(this) };
    const options = { allowHalfOpen: true, onread };
    const socket = new DrainingSocket(options);
    this.#socket = socket;
    this.#listener = listener;
    socket.on("error", (error) => {
      this.#end(error);
    });
    // A peer may die within a frame. That is a loss like any other.
    socket.on("end", () => {
      this.#end();
    });
    socket.connect({ path }, () => {
      socket.write(Buffer.concat([Buffer.from(preamble), encodeHello(limits)]), this.#onWritten);
    });
  }

  /** New calls should wait until the peer has read more. */
  get isCongested() {
    return this.#queuedBytes >= HIGH_WATER_BYTES;
  }

  get isWriting() {
    return this.#writing;
  }

  /** @param {Frame} frame */
  send(frame) {
    this.#queue.push(frame);
    this.#queuedBytes += frame.encodedBytes;
    if (frame.isRequest) this.#lastIdQueued = frame.id;
    if (this.#writing) return;
    this.#writing = true;
    process.nextTick(this.#flush);
  }

  /** @param {boolean} busy Whether the socket keeps the process alive. */
  setBusy(busy) {
    if (busy) this.#socket.ref();
    else this.#socket.unref();
  }

  /** Closes the socket without calling onClose. */
  close() {
    this.#socket.destroy();
  }

  /** @param {Error} [error] */
  #end(error) {
    this.close();
    this.#listener.onClose(error);
  }

  #flush = () => {
    if (this.#socket.destroyed) return;
    const out = Buffer.allocUnsafe(this.#queuedBytes);
    let at = 0;
    for (const frame of this.#queue) at = encodeFrame(frame, out, at);
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#socket.write(out, this.#onWritten);
    // A write that fails at once has written nothing.
    if (!this.#socket.writeFailed) this.lastIdSent = this.#lastIdQueued;
  };

  #onWritten = () => {
    if (this.#socket.destroyed) return;
    if (this.#socket.writeFailed) {
      this.#socket.end();
      return;
    }
    this.lastIdWritten = this.lastIdSent;
    this.#writing = this.#queue.length > 0;
    if (this.#writing) this.#flush();
    this.#listener.onProgress?.();
  };

  /** @param {number} length */
  #onRead(length) {
    const chunk = readBuffer.subarray(0, length);
    try {
      this.#parse(this.#unread.length > 0 ? Buffer.concat([this.#unread, chunk]) : chunk);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#end(error);
    }
    if (!this.#socket.destroyed) this.#listener.onProgress?.();
    return true;
  }

  /** @param {Buffer} bytes */
  #parse(bytes) {
    let at = 0;
    while (!this.#socket.destroyed) {
      const frame = decodeFrame(bytes, at);
      if (!frame) break;
      at += frame.encodedBytes;
      if (this.peer) this.#listener.onFrame(frame);
      else this.peer = decodeHello(frame);
    }
    this.#unread = at < bytes.length ? Buffer.from(bytes.subarray(at)) : NOTHING;
  }
}

module.exports = { Transport };
