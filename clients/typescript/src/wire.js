// The few parts of protobuf's wire format that the runtime reads and writes itself.
"use strict";
const { FieldError } = require("./field-error.js");

const WireType = Object.freeze({
  VARINT: 0,
  FIXED64: 1,
  LENGTH: 2,
  GROUP: 3,
  GROUP_END: 4,
  FIXED32: 5,
});

const VARINT_MAX_BYTES = 10;

/**
 * Encodes a length-delimited field.
 * @param {number} number Below 16.
 * @param {Uint8Array} value
 */
function encodeField(number, value) {
  const header = [(number << 3) | WireType.LENGTH];
  let length = value.length;
  for (; length >= 0x80; length >>>= 7) header.push((length & 0x7f) | 0x80);
  return Buffer.concat([Buffer.of(...header, length), value]);
}

/** Reads a range of bytes. Its methods throw if a value runs past the end. */
class Cursor {
  /** @param {Uint8Array} bytes */
  constructor(bytes, at = 0, end = bytes.length) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  get done() {
    return this.at === this.end;
  }

  rest() {
    return this.bytes.subarray(this.at, this.end);
  }

  /** The result is exact up to 2^53. */
  varint() {
    let value = 0;
    for (let i = 0, scale = 1; i < VARINT_MAX_BYTES; i++, scale *= 0x80) {
      const byte = this.bytes[this.#advance(1)] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new FieldError("a varint is too long");
  }

  bigVarint() {
    const start = this.at;
    this.varint();
    const bytes = this.bytes.subarray(start, this.at);
    return bytes.reduceRight((value, byte) => (value << 7n) | BigInt(byte & 0x7f), 0n);
  }

  /** Reads a length-delimited value. */
  delimited() {
    const start = this.#advance(this.varint());
    return new Cursor(this.bytes, start, this.at);
  }

  /** @param {number} wireType Any but a group. */
  skip(wireType) {
    if (wireType === WireType.VARINT) this.varint();
    else if (wireType === WireType.LENGTH) this.#advance(this.varint());
    else if (wireType === WireType.FIXED64) this.#advance(8);
    else if (wireType === WireType.FIXED32) this.#advance(4);
    else throw new FieldError(`unexpected wire type ${wireType}`);
  }

  /**
   * Returns the position before the step.
   * @param {number} length
   */
  #advance(length) {
    if (length > this.end - this.at) throw new FieldError("the data is cut off");
    this.at += length;
    return this.at - length;
  }
}

module.exports = { Cursor, encodeField, WireType };
