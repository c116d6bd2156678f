// api.d.ts declares and documents these exports.
"use strict";
const { Client } = require("./client.js");
const { messageCodec } = require("./codec.js");
const { CellError, Status } = require("./error.js");
const { defineMethod } = require("./method.js");
const { draining, setHealth } = require("./ops.js");
const { serve } = require("./server.js");

module.exports = {
  CellError,
  Client,
  defineMethod,
  draining,
  messageCodec,
  serve,
  setHealth,
  Status,
};
