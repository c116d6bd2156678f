// node.js for bundlers. A bundle that is an ES module cannot require() Node's own modules.
export { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
export { isUtf8 } from "node:buffer";
export { EventEmitter } from "node:events";
export { existsSync, statSync } from "node:fs";
export { Socket } from "node:net";
export { default as paths } from "node:path";
export { performance } from "node:perf_hooks";
export { setImmediate as nextTurn } from "node:timers/promises";
export { isUint8Array } from "node:util/types";
