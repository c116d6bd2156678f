// api.d.ts declares and documents these exports.
export { Client } from "./client.js";
export { messageCodec } from "./codec.js";
export { CellError, Status } from "./error.js";
export { defineMethod } from "./method.js";
export { setHealth } from "./ops.js";
export { serve } from "./server.js";
