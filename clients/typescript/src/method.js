// The description of a method, for clients and servers.
"use strict";
/** @import * as api from "./api.js" */

/**
 * FNV-1a, with 0 replaced by 1.
 * @param {string} name
 */
function methodHash(name) {
  let hash = 2166136261;
  for (const byte of Buffer.from(name)) hash = Math.imul(hash ^ byte, 16777619);
  return hash >>> 0 || 1;
}

/** @type {typeof api.defineMethod} */
function defineMethod(name, input, output, options = {}) {
  const { clientStreams = false, serverStreams = false, idempotent = false, channel = 0 } = options;
  const hash = methodHash(name);
  return { name, hash, input, output, clientStreams, serverStreams, idempotent, channel };
}

module.exports = { defineMethod };
