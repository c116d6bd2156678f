// An error within a message. It collects the field's path on its way up.
"use strict";

/** The same limit as in protobuf's own parsers. It also stops a cyclic object. */
const DEPTH_MAX = 100;

class FieldError extends Error {
  path = "";
}

/**
 * Puts a step in front of an error's path, and returns the error.
 * @param {string} step
 * @param {unknown} error
 */
function within(step, error) {
  if (error instanceof FieldError) error.path = step + error.path;
  return error;
}

/**
 * Names the wrong value by its type. Only numbers are shown, because text may be secret.
 * @param {string} wanted
 * @param {unknown} value
 */
function expected(wanted, value) {
  return new FieldError(`expected ${wanted}, got ${describe(value)}`);
}

/** @param {unknown} value */
function describe(value) {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "number" || typeof value === "bigint") return `the ${typeof value} ${value}`;
  if (typeof value !== "object") return `a ${typeof value}`;
  return `an instance of ${Object.prototype.toString.call(value).slice("[object ".length, -1)}`;
}

/** @param {number} depth */
function checkDepth(depth) {
  if (depth > DEPTH_MAX) throw new FieldError(`nested more than ${DEPTH_MAX} deep`);
}

module.exports = { checkDepth, expected, FieldError, within };
