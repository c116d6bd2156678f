// Checks the arguments of a call, which may come from plain JavaScript.
"use strict";
/** @import { CallOptions, Method, Source } from "./api.js" */
const { CellError, Status } = require("./error.js");

/**
 * @param {CallOptions} options
 * @param {number} defaultMs Applies if neither the call nor its parent has a limit.
 */
function timeoutOf(options, defaultMs) {
  const inheritedMs = options.parent?.remainingMs ?? Infinity;
  const ownMs = options.timeoutMs ?? (inheritedMs === Infinity ? defaultMs : Infinity);
  if (typeof ownMs !== "number" || Number.isNaN(ownMs)) {
    throw new CellError(Status.INVALID_ARGUMENT, "timeoutMs: expected a number");
  }
  return Math.min(ownMs, inheritedMs);
}

/** @param {CallOptions} options */
function signalsOf({ signal, parent }) {
  const signals = signal ? [signal] : [];
  if (parent) signals.push(parent.signal);
  if (!signals.every((each) => each instanceof AbortSignal)) {
    throw new CellError(Status.INVALID_ARGUMENT, "signal: expected an AbortSignal");
  }
  return signals;
}

/**
 * @param {Method} method
 * @param {unknown} value
 */
function checkSource(method, value) {
  if (
    typeof value === "object" &&
    value &&
    (Symbol.iterator in value || Symbol.asyncIterator in value)
  ) {
    return /** @type {Source<unknown>} */ (value);
  }
  throw new CellError(Status.INVALID_ARGUMENT, `${method.name}: expected an iterable of messages`);
}

module.exports = { checkSource, signalsOf, timeoutOf };
