// The methods of cell.ops.v1.Ops that only the program can answer. cell-host answers the rest.
"use strict";
/** @import * as api from "./api.js" */
const { EventEmitter } = require("#node");
const { CellError, decodeText, encodeText, Status } = require("./error.js");
const { EMPTY } = require("./frame.js");
const { defineMethod } = require("./method.js");
const { Cursor, encodeField, WireType } = require("./wire.js");

const NAME = "cell.ops.v1.Ops";
const CHANNEL = 2;
/** A HealthReport whose field 1, healthy, is true. */
const HEALTHY = Uint8Array.of((1 << 3) | WireType.VARINT, 1);
/** @type {Map<string, api.LogLevel>} */
const LOG_LEVELS = new Map([
  ["err", "error"],
  ["warn", "warn"],
  ["info", "info"],
  ["debug", "debug"],
]);
/** @type {api.Codec<Uint8Array, Uint8Array>} */
const RAW = { encode: (bytes) => bytes, decode: (bytes) => bytes };

let healthReport = HEALTHY;

const drain = new AbortController();
const draining = drain.signal;
// Every open call may listen.
EventEmitter.setMaxListeners(0, draining);

/** @type {typeof api.setHealth} */
function setHealth(reason) {
  healthReport = reason ? encodeField(2, encodeText(reason)) : HEALTHY;
}

/** @param {api.Service[]} services */
function schemaReport(services) {
  const sets = new Set(services.map((service) => service.descriptors));
  const names = services.map((service) => encodeField(3, Buffer.from(service.name)));
  return Buffer.concat([encodeField(1, Buffer.concat([...sets])), ...names]);
}

/**
 * Returns the plain level of a LogLevel message such as "warn,link=debug", if it has one.
 * @param {Uint8Array} message
 */
function plainLevel(message) {
  let spec = "";
  for (const cursor = new Cursor(message); !cursor.done;) {
    const tag = cursor.varint();
    if (tag === ((1 << 3) | WireType.LENGTH)) spec = decodeText(cursor.delimited().rest());
    else cursor.skip(tag & 7);
  }
  const word = spec.split(",").findLast((part) => part !== "" && !part.includes("="));
  if (word === undefined) return undefined;
  const level = LOG_LEVELS.get(word);
  if (!level) throw new CellError(Status.INVALID_ARGUMENT, `unknown log level "${word}"`);
  return level;
}

/**
 * @param {api.Service[]} services
 * @param {api.ServeOptions} options
 * @returns {api.Service}
 */
function opsService(services, options) {
  /** @type {Record<string, (request: Uint8Array) => Uint8Array>} */
  const handlers = {
    Ping: (request) => request,
    Health: () => healthReport,
    Schema: () => schemaReport(services),
    Drain() {
      drain.abort(new CellError(Status.UNAVAILABLE, "the cell drains"));
      return EMPTY;
    },
    SetLogLevel(request) {
      const level = plainLevel(request);
      if (level) options.onLogLevel?.(level);
      return EMPTY;
    },
  };
  const methods = Object.fromEntries(
    Object.keys(handlers).map((name) => [
      name,
      defineMethod(`${NAME}/${name}`, RAW, RAW, { channel: CHANNEL }),
    ]),
  );
  return { name: NAME, descriptors: EMPTY, methods, handlers };
}

module.exports = { CHANNEL, draining, opsService, RAW, setHealth };
