// The objects of a bucket. host.d.ts declares and documents the methods.
"use strict";
/** @import * as api from "./host.js" */
/** @import { Step } from "./host-step.js" */
const { isUint8Array } = require("#node");
const { CellError, Status } = require("./error.js");
const { around, run } = require("./host-block.js");
const { encodeValue, Op } = require("./host-step.js");

const PART_BYTES = 128 << 10;
/** The texts of one object in a result. */
const TEXTS = 5;

/**
 * @param {Uint8Array[]} rows
 * @returns {api.BlobInfo}
 */
function infoOf(rows) {
  const texts = rows.map((row) => Buffer.from(row).toString());
  const [name = "", type = "", sha256 = "", size, storedUs] = texts;
  return { name, type, sha256, size: Number(size), stored: new Date(Number(storedUs) / 1000) };
}

/** @param {Uint8Array} data */
async function write(data) {
  for (let at = 0; at < data.length; at += PART_BYTES)
    await run({ op: Op.BLOB_WRITE, body: data.subarray(at, at + PART_BYTES) });
}

async function read() {
  /** @type {Uint8Array[]} */
  const parts = [];
  for (;;) {
    const { rows } = await run({ op: Op.BLOB_READ });
    const part = rows[TEXTS];
    if (!part) return { ...infoOf(rows), data: Buffer.concat(parts) };
    parts.push(Buffer.from(part));
  }
}

/**
 * @param {string} name
 * @param {() => Promise<void>} declare
 * @returns {api.Bucket}
 */
function bucketOf(name, declare) {
  /** @type {(op: number, text: string, ...values: api.Value[]) => Step} */
  const stepOf = (op, text, ...values) => ({ op, name, text, values: values.map(encodeValue) });
  /** @param {Step} step */
  const runDeclared = (step) => run(step, () => declare().then(() => ({})));
  return {
    async put(text, data, { type = "" } = {}) {
      // Many other things have no length, and would become an empty object.
      if (!isUint8Array(data))
        throw new CellError(Status.INVALID_ARGUMENT, `${text}: expected a Uint8Array`);
      await around(stepOf(Op.BLOB_CREATE, text, type), () => write(data), declare);
    },
    async get(text, { offset = 0, length = 0 } = {}) {
      return await around(stepOf(Op.BLOB_OPEN, text, offset, length), read, declare);
    },
    async stat(text) {
      return infoOf((await runDeclared(stepOf(Op.BLOB_STAT, text))).rows);
    },
    async list(prefix = "", { after = "" } = {}) {
      const { rows, text } = await runDeclared(stepOf(Op.BLOB_LIST, prefix, after));
      /** @type {api.BlobInfo[]} */
      const objects = [];
      for (let at = 0; at < rows.length; at += TEXTS)
        objects.push(infoOf(rows.slice(at, at + TEXTS)));
      return { objects, next: text };
    },
    async delete(text) {
      await runDeclared(stepOf(Op.BLOB_DELETE, text));
    },
  };
}

module.exports = { bucketOf };
