// Lists of named values: a call's values, a reply's headers and trailers, an error's details.
"use strict";
/** @import { Entry } from "./api.js" */
const { isUint8Array } = require("#node");
const { CellError, LIST_MAX_BYTES, ProtocolError, Status } = require("./error.js");

/** What a context frame carries. */
const Part = Object.freeze({ HEADERS: 1, TRAILERS: 2, DETAILS: 3, TEXT: 4 });

/**
 * Returns an encoded list with one more entry, or undefined if that is too long.
 * @param {Uint8Array} list
 * @param {string} name
 * @param {Uint8Array} value
 */
function append(list, name, value) {
  if (list.length + name.length + value.length + 3 > LIST_MAX_BYTES) return undefined;
  const length = Uint8Array.of(value.length & 0xff, value.length >> 8);
  return Buffer.concat([list, Uint8Array.of(name.length), Buffer.from(name), length, value]);
}

/**
 * The same for a name and a value that the program gave. Throws if they are invalid.
 * @param {Uint8Array} list
 * @param {string} name
 * @param {unknown} value
 */
function appendValue(list, name, value) {
  const bytes = typeof value === "string" ? Buffer.from(value) : value;
  if (!/^[a-z0-9_.-]{1,255}$/.test(name)) {
    const text = `"${name}" is not a name; use 1 to 255 of a-z, 0-9, "-", "_" and "."`;
    throw new CellError(Status.INVALID_ARGUMENT, text);
  }
  if (!isUint8Array(bytes)) {
    throw new CellError(Status.INVALID_ARGUMENT, `${name}: expected a string or a Uint8Array`);
  }
  const longer = append(list, name, bytes);
  if (longer) return longer;
  const text = `${name}: more than ${LIST_MAX_BYTES} bytes in all`;
  throw new CellError(Status.RESOURCE_EXHAUSTED, text);
}

/**
 * Encodes an error's details. Leaves out those that are invalid or do not fit.
 * @param {readonly Entry[]} details
 */
function encodeDetails(details) {
  let list = Buffer.alloc(0);
  for (const [name, value] of details) {
    if (/^[\w.-]{1,255}$/.test(name) && isUint8Array(value))
      list = append(list, name, value) ?? list;
  }
  return list;
}

/** @param {Uint8Array} list */
function decodeEntries(list) {
  const bytes = Buffer.from(list);
  /** @type {Entry[]} */
  const entries = [];
  for (let at = 0; at < bytes.length;) {
    const start = at + bytes.readUInt8(at) + 3;
    const end = start > bytes.length ? start : start + bytes.readUInt16LE(start - 2);
    if (end > bytes.length) throw new ProtocolError("a list is cut off");
    entries.push([bytes.toString("utf8", at + 1, start - 2), bytes.subarray(start, end)]);
    at = end;
  }
  return entries;
}

module.exports = { appendValue, decodeEntries, encodeDetails, Part };
