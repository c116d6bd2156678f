// Encodes and decodes messages with @bufbuild/protobuf, and adds the checks that it lacks.
//
// Generated code passes the library in. npm installs a folder as a symbolic link, and an import
// from behind that link would not find the application's node_modules.
"use strict";
/** @import * as Protobuf from "@bufbuild/protobuf" */
/** @import { Codec } from "./api.js" */
const { buildMessage } = require("./check-value.js");
const { checkEncoding } = require("./check-wire.js");
const { FieldError } = require("./field-error.js");

/** A longer path loses its beginning, so that the reason fits into an error frame. */
const PATH_MAX = 100;

/**
 * @template Init, Shape
 * @param {object} protobuf
 * @param {object} schema
 * @returns {Codec<Init, Shape>}
 */
function messageCodec(protobuf, schema) {
  const { create, fromBinary, toBinary } = /** @type {typeof Protobuf} */ (protobuf);
  const desc = /** @type {Protobuf.DescMessage} */ (schema);
  return {
    encode(init) {
      try {
        return toBinary(desc, buildMessage(create, desc, init, 1));
      } catch (error) {
        throw withPath(desc, error);
      }
    },
    decode(bytes) {
      try {
        checkEncoding(desc, bytes);
        return /** @type {Shape} */ (fromBinary(desc, bytes));
      } catch (error) {
        throw withPath(desc, error);
      }
    },
  };
}

/**
 * @param {Protobuf.DescMessage} desc
 * @param {unknown} error
 */
function withPath(desc, error) {
  if (!(error instanceof FieldError)) return error;
  const path = error.path.length > PATH_MAX ? `...${error.path.slice(-PATH_MAX)}` : error.path;
  return new TypeError(`${desc.name}${path}: ${error.message}`);
}

module.exports = { messageCodec };
