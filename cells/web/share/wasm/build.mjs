// Compiles the functions with web::wasm, and the files that they use, with clang.
import fs from "node:fs";
import path from "node:path";
import { GENERATED, SCRATCH, SHARED, copyShared, unlessDone, write } from "../files.mjs";
import { BuildError, run, say } from "../tools.mjs";
import { exportsOf, moduleOf } from "./glue.mjs";
import { checkPurity, parseUnit } from "./purity.mjs";

/** @import { Signature } from "../notes.mjs" */

const CLANG = [...(process.env.CELL_WASM_CC ?? "clang").split(" "), "--target=wasm32-wasi", "-w"];
// With the stack first, its overflow is a trap and damages no data.
const LINK = ["-nostartfiles", "-Wl,--no-entry,--strip-all,--stack-first,-z,stack-size=1048576"];
/** With the name of a function, the symbol of its note. */
const NOTE = "cell_web_wasm_";
const MODULE = `${GENERATED}/functions.wasm`;
const TYPES = `${GENERATED}/wasm.ts`;

/** The words of the native compiler that say how to read a source. @param {string[]} compiler */
function sourceFlags(compiler) {
  const takesValue = /^-([DIU]|include|iquote|isystem)$/;

  return compiler.filter(
    (word, i) =>
      /^-([DIU]|std=)/.test(word) ||
      takesValue.test(word) ||
      takesValue.test(compiler[i - 1] ?? ""),
  );
}

/** The object of each global name. @param {string[]} objects */
async function findDefinitions(objects) {
  const listing = await run(["nm", "-APg", "--defined-only", ...objects], "web::wasm: nm failed");

  /** @type {Map<string, string>} */
  const definitions = new Map();

  for (const [, object = "", name = ""] of listing.matchAll(/^(.*): (\S+)/gm)) {
    const other = definitions.get(name);

    if (other && name.startsWith(NOTE))
      throw new BuildError(
        `web::wasm: ${sourceOf(other)} and ${sourceOf(object)} both define ${name.slice(NOTE.length)}(); keep it in one .c file`,
      );
    definitions.set(name, object);
  }
  return definitions;
}

/** The source of OBJECT, by its dependency file. @param {string} object */
function sourceOf(object) {
  const rules = fs.readFileSync(object.replace(/\.o$/, ".d"), "utf8");

  return /:[\s\\]*(\S+)/.exec(rules)?.[1] ?? "";
}

/**
 * The flags with which clang sees SOURCE as an editor does: generated functions are declared,
 * but have no body. So handlers in the same file compile, and the linker drops them.
 * @param {string} source
 * @param {string[]} compiler
 */
async function declarationFlags(source, [cellc = "", ...flags]) {
  const list = path.resolve(write(`${SCRATCH}/declarations`, ""));
  const words = ["-include", "cell/cell.h", "-iquote", path.dirname(source)];
  const roots = [];

  await run([cellc, "--ide", list, ...flags, source], `web::wasm: cellc cannot read ${source}`);
  for (const line of fs.readFileSync(list, "utf8").split("\n")) {
    const [kind, name, file] = line.split("\t");

    if (kind === "source" && file) words.push("-include", file);
    if (kind === "copy") roots.push({ name, type: "file", "external-contents": file });
  }
  const overlay = JSON.stringify({ version: 0, "use-external-names": false, roots });

  return [...words, "-ivfsoverlay", write(`${SCRATCH}/overlay.json`, overlay)];
}

/**
 * @param {string} object the native one
 * @param {Signature[]} functions those that it has
 * @param {string[]} compiler
 */
async function compile(object, functions, compiler) {
  const source = sourceOf(object);
  const text = `#include ${JSON.stringify(path.resolve(source))}\n${functions.map(exportsOf).join("")}`;
  const glue = write(`${SCRATCH}/${encodeURIComponent(source)}`, text);
  const clang = [
    ...CLANG,
    ...sourceFlags(compiler),
    ...(await declarationFlags(source, compiler)),
    `-ffile-prefix-map=${process.cwd()}/=`,
    glue,
  ];
  const failure = `web::wasm: ${source} does not compile to WebAssembly; move the pure functions to a file of their own`;
  const expanded = await run([...compiler, "-E", source], `web::wasm: cellc cannot read ${source}`);
  const unit = parseUnit(await run([...clang, "-S", "-emit-llvm", "-o", "-"], failure), expanded);

  await run([...clang, "-O2", "-c", "-o", `${glue}.o`], failure);
  return { unit, output: `${glue}.o` };
}

/** It links the runtime alone, too: that needs each part of the toolchain. @param {string[]} compiler */
async function compileRuntime(compiler) {
  const source = `${SHARED}/wasm/runtime.c`;
  const output = `${SCRATCH}/runtime.o`;
  const failure =
    "web::wasm needs clang for WebAssembly; run: sudo apt install clang lld wasi-libc libclang-rt-dev-wasm32";

  await unlessDone("runtime", CLANG, [], async () => {
    fs.mkdirSync(SCRATCH, { recursive: true });
    await run(
      [...CLANG, ...sourceFlags(compiler), "-Os", "-c", "-xc", source, "-o", output],
      failure,
    );
    await run([...CLANG, ...LINK, output, "-o", `${SCRATCH}/runtime.wasm`], failure);
    return { read: [], written: [output] };
  });
  return output;
}

/** @param {Signature[]} functions @param {string[]} objects @param {string[]} compiler */
async function build(functions, objects, compiler) {
  const outputs = [await compileRuntime(compiler)];
  const definitions = await findDefinitions(objects);
  /** @type {Map<string, import("./purity.mjs").Unit>} */
  const units = new Map();

  /** @param {string} name */
  async function unitOf(name) {
    const object = definitions.get(name);

    if (!object) return undefined;
    if (!units.has(object)) {
      const own = functions.filter((it) => definitions.get(NOTE + it.name) === object);
      const { unit, output } = await compile(object, own, compiler);

      units.set(object, unit);
      outputs.push(output);
    }
    return units.get(object);
  }

  for (const it of functions) {
    say(`WASM ${it.name}`);
    const object = definitions.get(NOTE + it.name);
    const home = await unitOf(NOTE + it.name);

    if (!object || !home)
      throw new BuildError(`web::wasm: ${it.name}() is in a library; move it to the project`);
    await checkPurity(it.name, sourceOf(object), home, unitOf);
  }
  await run([...CLANG, ...LINK, ...outputs, "-o", MODULE], "web::wasm: the link failed");
  return {
    read: [...units.keys()],
    written: [MODULE, copyShared("wasm/call.ts"), write(TYPES, moduleOf(functions))],
  };
}

/** @param {Signature[]} functions @param {string[]} objects @param {string[]} compiler */
export async function buildWasm(functions, objects, compiler) {
  if (functions.length === 0) {
    for (const file of [MODULE, TYPES]) fs.rmSync(file, { force: true });
    return;
  }
  await unlessDone("wasm", [functions, objects, CLANG], [], () =>
    build(functions, objects, compiler),
  );
}
