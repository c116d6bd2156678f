// The build step of web::. It runs in the project's folder; build-step has its arguments.
import fs from "node:fs";
import { buildClient } from "./client.mjs";
import { GENERATED, OUTPUT, copyShared } from "./files.mjs";
import { readNotes } from "./notes.mjs";
import { buildPage } from "./page.mjs";
import { BuildError } from "./tools.mjs";
import { buildWasm } from "./wasm/build.mjs";

/** @param {string[]} words */
async function main([program = "", ...words]) {
  const objects = words.slice(0, words.indexOf("--"));
  const compiler = words.slice(objects.length + 1);
  const { bundles, functions } = readNotes(program);
  const sources = [];

  for (const { folder } of bundles) fs.mkdirSync(folder, { recursive: true });
  copyShared("assets.d.ts");
  await buildWasm(functions, objects, compiler);
  if (bundles.length === 0) return;
  await buildClient(program);
  for (const bundle of bundles) sources.push(...(await buildPage(bundle)));
  for (const name of fs.readdirSync(OUTPUT)) {
    const folder = `${OUTPUT}/${name}`;

    if (!bundles.some((it) => it.folder === folder)) fs.rmSync(folder, { recursive: true });
  }
  // A deploy warns if one of these is newer than the list.
  const edited = sources.filter((it) => !it.startsWith(GENERATED) && !it.startsWith(OUTPUT));

  fs.writeFileSync("build/.step-sources", edited.map((it) => `${it}\n`).join(""));
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  // Only our own bugs need a stack trace.
  if (!(error instanceof BuildError || (error instanceof Error && "syscall" in error))) throw error;
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
}
