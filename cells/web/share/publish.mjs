// Fills the folder that the cell serves: hashed files, public files and index.html.
import fs from "node:fs";
import path from "node:path";
import zlib from "node:zlib";
import { filesBelow, write } from "./files.mjs";
import { BuildError } from "./tools.mjs";

/** @import { Metafile, OutputFile } from "esbuild" */
/** @import { Bundle } from "./notes.mjs" */

/** ../macros.c marks this folder as immutable. */
export const ASSETS = "_assets";

const COMPRESSIBLE = /\.(css|js|svg|ttf|wasm)$/;
// The highest quality, 11, is many times slower, and `cell dev` waits for it.
const BROTLI = { params: { [zlib.constants.BROTLI_PARAM_QUALITY]: 9 } };

const DEFAULT_PAGE = `<!doctype html>
<html>
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
</head>
<body><div id="root"></div></body>
</html>
`;

// A version can end between the request for its page and those for its files. Then load the
// page again, but only once.
const RETRY = `onerror="performance.getEntriesByType('navigation')[0].type=='reload'||location.reload()"`;

/** @param {Bundle} bundle */
export function assetsUrl(bundle) {
  return path.join(bundle.path, ASSETS);
}

/** @param {Bundle} bundle @param {Metafile} metafile */
function tagsOf(bundle, metafile) {
  const url = (/** @type {string} */ file) =>
    `${assetsUrl(bundle)}/${encodeURIComponent(path.basename(file))}`;
  const entry = path.relative(".", fs.realpathSync(bundle.entry));
  let tags = "";

  for (const [file, { entryPoint, cssBundle }] of Object.entries(metafile.outputs)) {
    if (entryPoint === entry) {
      if (cssBundle) tags += `<link rel="stylesheet" href="${url(cssBundle)}" ${RETRY}>\n`;
      tags += `<script type="module" src="${url(file)}" ${RETRY}></script>\n`;
    } else if (file.endsWith(".js")) {
      // An open page may import it after its version has ended.
      tags += `<link rel="prefetch" href="${url(file)}">\n`;
    }
  }
  return tags;
}

/** @param {Bundle} bundle @param {Metafile} metafile */
function pageOf(bundle, metafile) {
  const file = path.join(path.dirname(bundle.entry), "index.html");
  const page = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : DEFAULT_PAGE;
  const end = page.search(/<\/head\s*>/i);

  if (/[\0\ufffd]/.test(page)) throw new BuildError(`${file} is not UTF-8; save it as that`);
  if (end < 0) throw new BuildError(`${file} needs a </head>, before which the script goes`);
  return page.slice(0, end) + tagsOf(bundle, metafile) + page.slice(end);
}

/**
 * Remove the files below FOLDER that are not wanted, and the folders that are then empty.
 * @param {string} folder
 * @param {(file: string) => boolean} isWanted
 */
function prune(folder, isWanted) {
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const file = path.join(folder, entry.name);

    if (entry.isDirectory()) {
      prune(file, isWanted);
      if (fs.readdirSync(file).length === 0) fs.rmdirSync(file);
    } else if (!isWanted(file)) {
      fs.rmSync(file);
    }
  }
}

/**
 * Returns the files of the folder. A running cell serves it meanwhile, so the page is written
 * after its files, and old hashed files are removed last.
 * @param {Bundle} bundle
 * @param {OutputFile[]} outputs
 * @param {Metafile} metafile
 */
export function publish(bundle, outputs, metafile) {
  const publicFolder = path.join(path.dirname(bundle.entry), "public");
  /** @type {Map<string, string | Uint8Array>} */
  const files = new Map();
  const isCurrent = (/** @type {string} */ file) => files.has(path.relative(bundle.folder, file));

  for (const output of outputs) {
    const name = path.relative(bundle.folder, output.path);

    files.set(name, output.contents);
    if (!COMPRESSIBLE.test(name)) continue;
    files.set(`${name}.br`, zlib.brotliCompressSync(output.contents, BROTLI));
    files.set(`${name}.gz`, zlib.gzipSync(output.contents, { level: 9 }));
  }
  for (const file of filesBelow(publicFolder)) {
    const name = path.relative(publicFolder, file);

    if (name === "index.html" || name.startsWith(`${ASSETS}/`))
      throw new BuildError(`${file}: the build makes index.html and ${ASSETS}; move this file`);
    if (!fs.lstatSync(file).isFile())
      throw new BuildError(`${file} is not a plain file; put a copy there to publish it`);
    files.set(name, fs.readFileSync(file));
  }
  files.set("index.html", pageOf(bundle, metafile));
  // An old file may have the name of a new folder, or the reverse.
  prune(bundle.folder, (file) => isCurrent(file) || file.includes(`/${ASSETS}/`));
  const written = [...files].map(([name, content]) => write(`${bundle.folder}/${name}`, content));

  prune(bundle.folder, isCurrent);
  return written;
}
