// Reads the notes that ../macros.c leaves in a program. Locks keep them, so their form is fixed.
import fs from "node:fs";
import { BuildError } from "./tools.mjs";

/**
 * @typedef {object} Bundle
 * @property {string} path
 * @property {string} entry
 * @property {string} folder
 * @property {boolean} hasTailwind
 *
 * @typedef {object} Signature
 * @property {string} name
 * @property {boolean} takesCall
 * @property {string} input a key of `messages`
 * @property {string} output
 * @property {Record<string, import("./wasm/call.js").Member[]>} messages
 */

/**
 * A note of a header comes once for each file that includes it. Other notes differ in KEY.
 * @param {string} program its bytes
 * @param {string} macro
 * @param {string} key
 * @returns {unknown[]}
 */
function notesOf(program, macro, key) {
  const pattern = new RegExp(`(?<=cell-build-step:web:${macro}:)[^\\0]*`, "g");
  /** @type {Map<unknown, unknown>} */
  const notes = new Map();

  for (const json of new Set(program.match(pattern))) {
    /** @type {unknown} */
    const note = JSON.parse(json);
    const id = /** @type {Record<string, unknown>} */ (note)[key];

    if (notes.has(id))
      throw new BuildError(`web::${macro}: two have the ${key} '${String(id)}'; change one`);
    notes.set(id, note);
  }
  return [...notes.values()];
}

/** @param {string} program */
export function readNotes(program) {
  const bytes = fs.readFileSync(program, "latin1");

  return {
    bundles: /** @type {Bundle[]} */ (notesOf(bytes, "bundle", "path")),
    functions: /** @type {Signature[]} */ (notesOf(bytes, "wasm", "name")),
  };
}
