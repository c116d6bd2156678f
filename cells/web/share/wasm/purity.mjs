// Follows all that a function uses, in clang's unoptimized LLVM text, to see that it is pure.
import { BuildError } from "../tools.mjs";

/**
 * @typedef {{ uses: string[], isMutable: boolean, isWrapped: boolean }} Definition
 * @typedef {Map<string, Definition>} Unit a file's definitions
 */

const MATH = `a?(sin|cos|tan)h? atan2 cbrt ceil copysign erfc? exp2? expm1 fabs fdim floor fma fmax fmin
  fmod frexp hypot ldexp l?l?(rint|round) log(2|10|1p)? modf nan nearbyint nextafter pow remainder
  scalbn sqrt tgamma trunc`;
const OTHERS = `mem(chr|rchr|cmp|cpy|pcpy|mem|move|set) stpn?cpy strn?(len|cpy|cat|cmp|casecmp|dup)
  str(r?chr|chrnul|c?spn|pbrk|str|casestr|sep|tok_r) strto(u?ll?|f|d|[iu]max) ato(i|ll?|f)
  isw?(alnum|alpha|ascii|blank|cntrl|digit|graph|lower|print|punct|space|upper|xdigit)
  tow?(lower|upper) v?(sn?|as)printf v?sscanf l?l?(abs|div) qsort bsearch (m|c|re)alloc free abort
  errno __errno_location __assert_fail __fpclassify[fl]? llvm\\..*
  cell_(arena|refuse|append_bytes|assert_failed) cell_arena_(grow|calloc|strn?dup|printf)`;
/** The pure functions of the C library, and those of runtime.c. */
const PURE = new RegExp(`^((${MATH})f? ${OTHERS})$`.replace(/\s+/g, "|"));

/** @param {string} text */
function namesIn(text) {
  // The first choice skips the content of a string.
  const found = text.matchAll(/"[^"]*"|@([\w.$]+|"[^"]*")/g);

  return [...found].flatMap(([, name]) => name ?? []);
}

/**
 * @param {string} text
 * @param {string} expanded the server's C, where cellc has renamed each function that is wrapped
 * @returns {Unit}
 */
export function parseUnit(text, expanded) {
  const wrapped = new Set(expanded.match(/(?<=\bcell_body_)\w+/g));
  /** @type {Unit} */
  const unit = new Map();

  for (const [definition] of text.matchAll(/^define [^]*?^}|^@\S+ = (?!extern).*/gm)) {
    const [name = "", ...uses] = namesIn(definition);

    unit.set(name, {
      uses,
      isMutable: /^@[^.]\S* = [\w ()]*\bglobal /.test(definition),
      isWrapped: wrapped.has(name),
    });
  }
  return unit;
}

/**
 * Throw unless the function is pure.
 * @param {string} root its name
 * @param {string} source its file
 * @param {Unit} home the unit that has it
 * @param {(name: string) => Promise<Unit | undefined>} unitOf finds a name of another file
 */
export async function checkPurity(root, source, home, unitOf) {
  const queue = [{ name: root, from: home, callers: /** @type {string[]} */ ([]) }];
  const seen = new Set();

  for (const { name, from, callers } of queue) {
    const unit = from.has(name) ? from : await unitOf(name);
    const definition = unit?.get(name);
    const through = callers.length > 1 ? `, through ${callers.slice(1).join(", ")}` : "";
    const impure = `${source}: web::wasm: ${root}() is not pure: it uses`;

    if (!unit || !definition) {
      if (PURE.test(name)) continue;
      throw new BuildError(
        `${impure} '${name}'${through}; do that in a handler, and pass the result in`,
      );
    }
    if (definition.isMutable)
      throw new BuildError(
        `${impure} the variable '${name.replace(/^\w+\./, "")}'${through}; make that const, or pass it in`,
      );
    if (definition.isWrapped && callers.length > 0)
      throw new BuildError(
        `${source}: web::wasm: ${root}() calls ${name}()${through}, whose attributes would not run in the page; call a function without them`,
      );
    if (seen.has(definition)) continue;
    seen.add(definition);
    for (const used of definition.uses)
      queue.push({ name: used, from: unit, callers: [...callers, name] });
  }
}
