// The chain of interceptors, for clients and servers.
"use strict";
/** @import { Interceptor } from "./api.js" */

/**
 * Returns a function that passes a call through the interceptors, and then to `last`.
 * @template Call
 * @param {readonly Interceptor<Call>[]} interceptors
 * @param {(call: Call) => unknown} last
 * @returns {(call: Call) => Promise<unknown>}
 */
function chain([first, ...rest], last) {
  if (!first) return async (call) => await last(call);
  const next = chain(rest, last);
  return async (call) => await first(call, next);
}

module.exports = { chain };
