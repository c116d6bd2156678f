// What the runtime uses of Node's own modules. The other files require it as "#node".
"use strict";
const { AsyncLocalStorage, AsyncResource } = require("node:async_hooks");
const { isUtf8 } = require("node:buffer");
const { EventEmitter } = require("node:events");
const { existsSync, statSync } = require("node:fs");
const { Socket } = require("node:net");
const paths = require("node:path");
const { performance } = require("node:perf_hooks");
const { setImmediate: nextTurn } = require("node:timers/promises");
const { isUint8Array } = require("node:util/types");

module.exports = {
  AsyncLocalStorage,
  AsyncResource,
  EventEmitter,
  existsSync,
  isUint8Array,
  isUtf8,
  nextTurn,
  paths,
  performance,
  Socket,
  statSync,
};
