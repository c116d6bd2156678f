// Finds and writes files, and skips work whose files have not changed.
import { createHash } from "node:crypto";
import fs from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";

export const SHARED = path.dirname(fileURLToPath(import.meta.url));
/** The modules that a page imports. */
export const GENERATED = "build/web.gen";
/** The files that the cell serves. */
export const OUTPUT = "build/web.dist";
export const SCRATCH = "build/web.tmp";

/**
 * NAME in FOLDER, or in the nearest folder above that has it.
 * @param {string} folder
 * @param {string} name
 */
export function findAbove(folder, name) {
  for (let at = path.resolve(folder); ; at = path.dirname(at)) {
    if (fs.existsSync(path.join(at, name))) return path.relative(".", path.join(at, name));
    if (at === "/") return undefined;
  }
}

/**
 * The files at any depth of FOLDER, without hidden ones, packages and the build's own.
 * @param {string} folder
 * @returns {string[]}
 */
export function filesBelow(folder) {
  if (!fs.existsSync(folder)) return [];
  return fs.readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(folder, entry.name);
    const isHidden = entry.name.startsWith(".") && entry.name !== ".well-known";

    if (isHidden || entry.name === "node_modules" || file === "build") return [];
    return entry.isDirectory() ? filesBelow(file) : [file];
  });
}

/**
 * Replace FILE atomically, unless it has this content.
 * @param {string} file
 * @param {string | Uint8Array} content
 */
export function write(file, content) {
  const temporary = `${SCRATCH}/new.${process.pid}`;

  if (digest(file) === hash(content)) return file;
  fs.mkdirSync(SCRATCH, { recursive: true });
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(temporary, content);
  fs.renameSync(temporary, file);
  return file;
}

/** @param {string} name */
export function copyShared(name) {
  return write(`${GENERATED}/${path.basename(name)}`, fs.readFileSync(`${SHARED}/${name}`));
}

/** @param {string | Uint8Array} content */
function hash(content) {
  return createHash("sha256").update(content).digest("hex");
}

/** @param {string} file */
function digest(file) {
  return fs.existsSync(file) && fs.statSync(file).isFile() ? hash(fs.readFileSync(file)) : "";
}

/**
 * Do WORK, unless SETTINGS and the files that it read and wrote are as they were the last time.
 * Returns those files. Contents count, not times: a checkout and `cell dev` change the times.
 * Work that has read more files than it can name is never skipped.
 * @param {string} name
 * @param {unknown} settings
 * @param {string[]} inputs the files that it is known to read
 * @param {() => Promise<{ read: string[], written: string[], hasReadMore?: boolean }>} work
 */
export async function unlessDone(name, settings, inputs, work) {
  const stamp = `${SCRATCH}/${name}.stamp`;
  const [last, ...lastFiles] = fs.existsSync(stamp)
    ? fs.readFileSync(stamp, "utf8").split("\0")
    : [];
  // These come first, so that the next build sees a file that is saved during the work.
  const before = new Map([...inputs, ...lastFiles].map((file) => [file, digest(file)]));
  const fixed = [settings, inputs, filesBelow(SHARED).map(digest)];
  const sum = (/** @type {string[]} */ files) =>
    hash(JSON.stringify([fixed, files.map((file) => before.get(file) ?? digest(file))]));

  if (sum(lastFiles) === last) return lastFiles;
  const { read, written, hasReadMore } = await work();
  const files = [...new Set([...inputs, ...read, ...written])];

  for (const file of written) before.delete(file);
  write(stamp, [hasReadMore ? "" : sum(files), ...files].join("\0"));
  return files;
}
