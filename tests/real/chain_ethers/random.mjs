// Random types and values of the ABI. SEED repeats a run.
import { createHash } from "node:crypto";
import { getAddress, hexlify, toUtf8Bytes } from "ethers";

/** @typedef {import("ethers").ParamType} Type */

let counter = 0;

/** @param {number} n */
export function bytes(n) {
  const hash = createHash("shake128", { outputLength: n });
  return hexlify(hash.update(`${process.env.SEED} ${counter++}`).digest());
}

/** @param {number} n */
export const below = (n) => Number(bytes(4)) % n;

/** @template T @param {T[]} list */
export const pick = (list) => /** @type {T} */ (list[below(list.length)]);

/** @template T @param {number} length @param {(i: number) => T} make */
export const times = (length, make) => Array.from({ length }, (_, i) => make(i));

/** Often at an edge. @param {number} bits */
export function number(bits) {
  const width = below(bits + 1);
  const any = BigInt(bytes(32));
  const edge = pick([0n, 1n << BigInt(width), 1n << BigInt(bits - 1)]) - pick([0n, 1n]);
  return BigInt.asUintN(bits, pick([any, BigInt.asUintN(width, any), edge]));
}

export const address = () => getAddress(bytes(20));

export const blob = () => bytes(pick([0, 1, 31, 32, 33, 55, 56, below(300), below(300)]));

/** The text of a type. Members are m0, m1 and so on. @param {number} depth @returns {string} */
export function type(depth) {
  const size = pick([1 + below(8), 1 + below(32), 32]);
  switch (depth && below(6)) {
    case 1:
      return `${type(depth - 1)}[]`;
    case 2:
      return `${type(depth - 1)}[${1 + below(3)}]`;
    case 3:
      return `(${times(1 + below(3), (i) => `${type(depth - 1)} m${i}`).join()})`;
    default:
      return pick([
        `uint${8 * size}`,
        `int${8 * size}`,
        `bytes${size}`,
        pick(["bool", "address"]),
        pick(["bytes", "string"]),
      ]);
  }
}

/** A value for ethers. Its words for answer.c go to WORDS.
 * @param {Type} of @param {unknown[]} words @returns {unknown} */
export function value(of, words) {
  const size = Number(of.type.match(/\d+/));
  /** @template T @param {T} word */
  const noted = (word) => {
    words.push(word);
    return word;
  };
  if (of.isArray()) {
    const length = of.arrayLength < 0 ? noted(below(4)) : of.arrayLength;
    return times(length, () => value(of.arrayChildren, words));
  }
  if (of.isTuple()) return of.components.map((member) => value(member, words));
  if (of.type.startsWith("uint")) return noted(number(size));
  if (of.type.startsWith("int")) return noted(BigInt.asIntN(size, number(size)));
  if (of.type.startsWith("bytes")) return noted(size ? bytes(size) : blob());
  if (of.type === "address") return noted(address());
  if (of.type === "bool") return noted(below(2)) === 1;
  const text = times(below(40), () => pick(Array.from('ab "\\\né€😀'))).join("");
  noted(hexlify(toUtf8Bytes(text)));
  return text;
}
