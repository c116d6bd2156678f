// The scalar types of protobuf: their wire types, and the JavaScript values that they accept.
"use strict";
const { isUint8Array } = require("#node");
const { WireType } = require("./wire.js");

/**
 * @typedef {object} Scalar
 * @property {number} wireType
 * @property {string} wanted Describes the accepted values.
 * @property {(value: unknown) => boolean} accepts
 * @property {(text: string) => unknown} [parse] Reads a value that the library keeps as text.
 */

const INTEGER = /^(0|-?[1-9]\d*)$/;

/**
 * @param {number} min
 * @param {number} max
 * @returns {Omit<Scalar, "wireType">}
 */
function integer(min, max) {
  return {
    wanted: `an integer from ${min} to ${max}`,
    accepts: (value) =>
      typeof value === "number" && Number.isInteger(value) && value >= min && value <= max,
    parse: (text) => (INTEGER.test(text) ? Number(text) : text),
  };
}

/**
 * @param {bigint} min
 * @param {bigint} max
 * @param {string} range
 * @returns {Omit<Scalar, "wireType">}
 */
function bigint(min, max, range) {
  return {
    wanted: `a bigint from ${range}`,
    accepts: (value) => typeof value === "bigint" && value >= min && value <= max,
    parse: (text) => (INTEGER.test(text) ? BigInt(text) : text),
  };
}

const I32 = integer(-(2 ** 31), 2 ** 31 - 1);
const U32 = integer(0, 2 ** 32 - 1);
const I64 = bigint(-(2n ** 63n), 2n ** 63n - 1n, "-2^63 to 2^63-1");
const U64 = bigint(0n, 2n ** 64n - 1n, "0 to 2^64-1");
const FLOAT_MAX = 3.4028234663852886e38;

/** @type {Scalar} */
const INT32 = { ...I32, wireType: WireType.VARINT };

/** @type {Scalar} */
const STRING = {
  wireType: WireType.LENGTH,
  wanted: "a string",
  accepts: (value) => typeof value === "string",
};

/**
 * By the numbers of FieldDescriptorProto.Type.
 * @type {Record<import("@bufbuild/protobuf").ScalarType, Scalar>}
 */
const SCALARS = {
  1: {
    wireType: WireType.FIXED64,
    wanted: "a number",
    accepts: (value) => typeof value === "number",
  },
  2: {
    wireType: WireType.FIXED32,
    wanted: "a number in the range of a float",
    accepts: (value) =>
      typeof value === "number" && (Math.abs(value) <= FLOAT_MAX || !Number.isFinite(value)),
  },
  3: { ...I64, wireType: WireType.VARINT },
  4: { ...U64, wireType: WireType.VARINT },
  5: INT32,
  6: { ...U64, wireType: WireType.FIXED64 },
  7: { ...U32, wireType: WireType.FIXED32 },
  8: {
    wireType: WireType.VARINT,
    wanted: "a boolean",
    accepts: (value) => typeof value === "boolean",
    parse: (text) => (text === "true" || text === "false" ? text === "true" : text),
  },
  9: STRING,
  12: { wireType: WireType.LENGTH, wanted: "a Uint8Array", accepts: isUint8Array },
  13: { ...U32, wireType: WireType.VARINT },
  15: { ...I32, wireType: WireType.FIXED32 },
  16: { ...I64, wireType: WireType.FIXED64 },
  17: INT32,
  18: { ...I64, wireType: WireType.VARINT },
};

/**
 * The type of a field that holds no messages. An enum is an int32.
 * @param {import("@bufbuild/protobuf").DescField} field
 */
function scalarOf(field) {
  return field.scalar === undefined ? INT32 : SCALARS[field.scalar];
}

module.exports = { scalarOf, SCALARS, STRING };
