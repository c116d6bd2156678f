// Checks an encoded message before the library decodes it.
//
// The library ignores the wire type of a known field, and lets a value run past the end of its
// message. Both would give wrong values without an error. It also accepts bad UTF-8 in proto2.
"use strict";
/** @import { DescField, DescMessage } from "@bufbuild/protobuf" */
/** @import { Scalar } from "./scalar.js" */
const { isUtf8 } = require("#node");
const { checkDepth, FieldError, within } = require("./field-error.js");
const { scalarOf, SCALARS, STRING } = require("./scalar.js");
const { Cursor, WireType } = require("./wire.js");

/** @typedef {(cursor: Cursor, wireType: number, depth: number) => void} Check */
/** @typedef {Map<number, { step: string, check: Check }>} Fields By their numbers. */

/** @type {WeakMap<DescMessage, Fields>} */
const fieldsCache = new WeakMap();

/**
 * @param {DescMessage} desc
 * @param {Uint8Array} bytes
 */
function checkEncoding(desc, bytes) {
  checkFields(fieldsOf(desc), new Cursor(bytes), 1, false);
}

/**
 * @param {Fields | undefined} fields
 * @param {Cursor} cursor
 * @param {number} depth
 * @param {boolean} isGroup
 */
function checkFields(fields, cursor, depth, isGroup) {
  checkDepth(depth);
  while (isGroup || !cursor.done) {
    const tag = cursor.varint();
    const wireType = tag & 7;
    if (isGroup && wireType === WireType.GROUP_END) return;
    const field = fields?.get(tag >>> 3);
    try {
      if (field) field.check(cursor, wireType, depth);
      else if (wireType === WireType.GROUP) checkFields(undefined, cursor, depth + 1, true);
      else cursor.skip(wireType);
    } catch (error) {
      throw within(field?.step ?? "", error);
    }
  }
}

/** @param {DescMessage} desc */
function fieldsOf(desc) {
  let fields = fieldsCache.get(desc);
  if (!fields) {
    fields = new Map();
    // The entry comes first, because a message may contain itself.
    fieldsCache.set(desc, fields);
    for (const field of desc.fields) {
      fields.set(field.number, { step: `.${field.localName}`, check: fieldCheck(field) });
    }
  }
  return fields;
}

/**
 * @param {DescField} field
 * @returns {Check}
 */
function fieldCheck(field) {
  const check = field.message
    ? messageCheck(fieldsOf(field.message), field.delimitedEncoding)
    : scalarCheck(scalarOf(field), field.fieldKind === "list");
  if (field.fieldKind !== "map") return check;
  const entry = new Map([
    [1, { step: ".key", check: scalarCheck(SCALARS[field.mapKey], false) }],
    [2, { step: ".value", check }],
  ]);
  return (cursor, wireType, depth) => {
    checkWireType(wireType, WireType.LENGTH);
    checkFields(entry, cursor.delimited(), depth, false);
  };
}

/**
 * @param {Fields} fields
 * @param {boolean} isGroup
 * @returns {Check}
 */
function messageCheck(fields, isGroup) {
  return (cursor, wireType, depth) => {
    checkWireType(wireType, isGroup ? WireType.GROUP : WireType.LENGTH);
    checkFields(fields, isGroup ? cursor : cursor.delimited(), depth + 1, isGroup);
  };
}

/**
 * @param {Scalar} type
 * @param {boolean} repeated
 * @returns {Check}
 */
function scalarCheck(type, repeated) {
  const packable = repeated && type.wireType !== WireType.LENGTH;
  return (cursor, wireType) => {
    if (packable && wireType === WireType.LENGTH) {
      for (const items = cursor.delimited(); !items.done;) items.skip(type.wireType);
      return;
    }
    checkWireType(wireType, type.wireType);
    if (type !== STRING) cursor.skip(wireType);
    else if (!isUtf8(cursor.delimited().rest()))
      throw new FieldError("the string is not valid UTF-8");
  };
}

/**
 * @param {number} found
 * @param {number} wanted
 */
function checkWireType(found, wanted) {
  if (found !== wanted) throw new FieldError(`expected wire type ${wanted}, got ${found}`);
}

module.exports = { checkEncoding };
