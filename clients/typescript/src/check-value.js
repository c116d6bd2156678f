// Builds a message from a caller's object, and checks every value in it.
//
// The library trusts the compiler. From plain JavaScript it would drop a misspelt field, or
// convert a value of the wrong type.
"use strict";
/** @import { DescField, DescMessage, DescOneof, Message } from "@bufbuild/protobuf" */
/** @import { Scalar } from "./scalar.js" */
const { checkDepth, expected, FieldError, within } = require("./field-error.js");
const { scalarOf, SCALARS, STRING } = require("./scalar.js");

/** @typedef {(desc: DescMessage) => Message & Record<string, unknown>} Create */

const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * @param {Create} create
 * @param {DescMessage} desc
 * @param {unknown} value
 * @param {number} depth
 * @returns {Message}
 */
function buildMessage(create, desc, value, depth) {
  checkDepth(depth);
  const init = checkObject(value);
  checkKeys(desc, init);
  const message = create(desc);
  for (const member of desc.members) {
    const name = member.localName;
    const given = init[name];
    if (given === undefined || given === null || isInheritedDefault(init, name)) continue;
    try {
      message[name] =
        member.kind === "oneof"
          ? buildOneof(create, member, given, depth)
          : buildField(create, member, given, depth);
    } catch (error) {
      throw within(`.${name}`, error);
    }
  }
  return init.$unknown ? Object.assign(message, { $unknown: init.$unknown }) : message;
}

/**
 * A getter of a class is a value. A method of Object, or a default of proto2, is not.
 * @param {Record<string, unknown>} init
 * @param {string} name
 */
function isInheritedDefault(init, name) {
  return !Object.hasOwn(init, name) && (name in Object.prototype || "$typeName" in init);
}

/**
 * Refuses an array, a Map, a Date or a promise too, because each would be sent as empty.
 * @param {unknown} value
 */
function checkObject(value) {
  if (Object.prototype.toString.call(value) !== "[object Object]")
    throw expected("an object", value);
  return /** @type {Record<string, unknown>} */ (value);
}

/**
 * @param {DescMessage} desc
 * @param {Record<string, unknown>} init
 */
function checkKeys(desc, init) {
  if (typeof init.$typeName === "string" && init.$typeName !== desc.typeName) {
    throw new FieldError(`expected a ${desc.typeName}, got a ${init.$typeName}`);
  }
  for (const key of Object.keys(init)) {
    if (Object.hasOwn(desc.field, key) && !desc.field[key]?.oneof) continue;
    if (key === "$typeName" || key === "$unknown") continue;
    if (desc.oneofs.some((oneof) => oneof.localName === key)) continue;
    throw within(`.${key}`, new FieldError(`no such field${hint(desc, key)}`));
  }
}

/**
 * @param {DescMessage} desc
 * @param {string} key
 */
function hint(desc, key) {
  const field = desc.fields.find(({ name, localName }) => name === key || localName === key);
  if (field?.oneof)
    return `; write ${field.oneof.localName}: { case: "${field.localName}", value }`;
  return field ? `; write ${field.localName}` : "";
}

/**
 * @param {Create} create
 * @param {DescOneof} oneof
 * @param {unknown} value
 * @param {number} depth
 */
function buildOneof(create, oneof, value, depth) {
  const choice = checkObject(value);
  if (Object.values(choice).every((part) => part === undefined)) return { case: undefined };
  const field = oneof.fields.find(({ localName }) => localName === choice.case);
  if (!field) {
    const cases = oneof.fields.map(({ localName }) => `"${localName}"`).join(" | ");
    throw new FieldError(`expected { case: ${cases}, value }`);
  }
  try {
    return { case: field.localName, value: buildValue(create, field, choice.value, depth) };
  } catch (error) {
    throw within(`.${field.localName}`, error);
  }
}

/**
 * @param {Create} create
 * @param {DescField} field
 * @param {unknown} value
 * @param {number} depth
 */
function buildField(create, field, value, depth) {
  if (field.fieldKind === "list") {
    return mapArray(value, (item) => buildValue(create, field, item, depth));
  }
  if (field.fieldKind === "map") {
    return mapObject(value, SCALARS[field.mapKey], (item) =>
      buildValue(create, field, item, depth),
    );
  }
  // The library holds a single StringValue, Int32Value and so on as its plain value.
  const isWrapper = field.message?.file.name === "google/protobuf/wrappers";
  return buildValue(
    create,
    (isWrapper ? field.message.fields[0] : undefined) ?? field,
    value,
    depth,
  );
}

/**
 * Builds a single value, or one element of a list or map.
 * @param {Create} create
 * @param {DescField} field
 * @param {unknown} value
 * @param {number} depth
 */
function buildValue(create, field, value, depth) {
  if (!field.message) {
    if ("longAsString" in field && field.longAsString) checkText(scalarOf(field), value);
    else checkScalar(scalarOf(field), value);
    return value;
  }
  const isJson =
    field.message.typeName === "google.protobuf.Struct" &&
    field.parent.typeName !== "google.protobuf.Value";
  return isJson
    ? buildJson(checkObject(value), depth + 1)
    : buildMessage(create, field.message, value, depth + 1);
}

/**
 * @param {unknown} value
 * @param {number} depth
 * @returns {unknown}
 */
function buildJson(value, depth) {
  checkDepth(depth);
  if (value === null || typeof value === "number" || typeof value === "boolean") return value;
  if (Array.isArray(value)) return mapArray(value, (item) => buildJson(item, depth + 1));
  if (typeof value === "object")
    return mapObject(value, STRING, (item) => buildJson(item, depth + 1));
  if (typeof value !== "string") throw expected("a JSON value", value);
  checkScalar(STRING, value);
  return value;
}

/**
 * @param {unknown} value
 * @param {(item: unknown) => unknown} build
 */
function mapArray(value, build) {
  if (!Array.isArray(value)) throw expected("an array", value);
  const items = [];
  try {
    for (const item of value) items.push(build(item));
  } catch (error) {
    throw within(`[${items.length}]`, error);
  }
  return items;
}

/**
 * @param {unknown} value
 * @param {Scalar} keyType
 * @param {(item: unknown) => unknown} build
 */
function mapObject(value, keyType, build) {
  const entries = Object.entries(checkObject(value));
  for (const entry of entries) {
    try {
      checkText(keyType, entry[0]);
      entry[1] = build(entry[1]);
    } catch (error) {
      throw within(`[${JSON.stringify(entry[0])}]`, error);
    }
  }
  return Object.fromEntries(entries);
}

/**
 * @param {Scalar} type
 * @param {unknown} value
 */
function checkScalar(type, value) {
  if (!type.accepts(value)) throw expected(type.wanted, value);
  if (typeof value === "string" && LONE_SURROGATE.test(value)) {
    throw new FieldError("the string has a lone surrogate, which UTF-8 cannot encode");
  }
}

/**
 * Checks a value that is held as text: a map's key, or an integer with jstype = JS_STRING.
 * @param {Scalar} type
 * @param {unknown} text
 */
function checkText(type, text) {
  if (typeof text !== "string") throw expected("a string", text);
  checkScalar(type, type.parse ? type.parse(text) : text);
}

module.exports = { buildMessage };
