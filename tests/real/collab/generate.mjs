// Random values of JavaScript, with many from the edges of their types. SEED chooses them.
let state = Number(process.env["SEED"] ?? 1) >>> 0;

/** A whole number from 0 to below N. @param {number} n */
export function below(n) {
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return Math.floor((state / 2 ** 32) * n);
}

/** @template T @param {T[]} choices */
function pick(choices) {
  return /** @type {T} */ (choices[below(choices.length)]);
}

/** @template T @param {number} most @param {() => T} make */
function several(most, make) {
  return Array.from({ length: below(most + 1) }, make);
}

function bits() {
  return new DataView(Uint8Array.from({ length: 8 }, () => below(256)).buffer);
}

const PIECES = [
  "a",
  "Z",
  "7",
  "é",
  "語",
  "😀",
  "\ud83d",
  "\ude00",
  "\0",
  "\n",
  '"',
  "\\",
  "\ufeff",
];
const LOOKALIKES = ["\\ud83d", "10000000000000000000", "null", "\u2028", "\uffff"];
const NUMBERS = [0, -0, 0.1, 1e19, -1e19, 1e21, 5e-324, Number.MAX_VALUE, NaN, Infinity, -Infinity];

export function word() {
  return several(4, () => pick([...PIECES, ...LOOKALIKES])).join("");
}

function number() {
  return pick([
    pick(NUMBERS),
    pick([1, -1]) * (2 ** below(72) + below(3) - 1),
    bits().getFloat32(0),
    bits().getFloat64(0),
  ]);
}

/** @param {(() => unknown)[]} leaves @param {number} depth @returns {unknown} */
function tree(leaves, depth) {
  const kind = depth ? below(4) : -1;

  if (kind === 0) return several(4, () => tree(leaves, depth - 1));
  if (kind === 1) return Object.fromEntries(several(6, () => [word(), tree(leaves, depth - 1)]));
  return pick(leaves)();
}

const JSON_LEAVES = [word, number, number, () => pick([true, false, null])];
const ANY_LEAVES = [
  ...JSON_LEAVES,
  () => pick([BigInt(below(9) - 4), bits().getBigInt64(0)]),
  () => Uint8Array.from(several(5, () => below(256))),
  () => [undefined],
];

/** For a format or an embedded object, which Yjs writes as JSON. */
export function jsonValue() {
  return tree(JSON_LEAVES, 3);
}

/** For a map. */
export function anyValue() {
  return tree(ANY_LEAVES, 3);
}

/** For a Y.Array, which takes a BigInt only inside another value. */
export function itemValue() {
  const value = anyValue();

  return typeof value === "bigint" ? [value] : value;
}
