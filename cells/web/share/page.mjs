// Runs tsc, esbuild and Tailwind for one web::bundle.
import fs from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { GENERATED, SCRATCH, SHARED, filesBelow, findAbove, unlessDone, write } from "./files.mjs";
import { ASSETS, assetsUrl, publish } from "./publish.mjs";
import { BuildError, attempt, packageCommand, requirePackages, say } from "./tools.mjs";

/** @import { Plugin } from "esbuild" */
/** @import { Bundle } from "./notes.mjs" */

const TYPESCRIPT = /\.m?tsx?$/;
const TAILWIND_IMPORT = /@import\s+["']tailwindcss/;
const TAILWIND_RULE = /@(apply|reference|theme|utility|variant)\b/;
const TAILWIND_FILE =
  /@(config|source)\s+["']|source\(["']|@(import|reference|plugin)\s+(url\()?["']?[./]/;

/** For a project without a tsconfig.json. @param {string} entry */
function defaultConfig(entry) {
  const compilerOptions = {
    strict: true,
    target: "es2022",
    module: "esnext",
    moduleResolution: "bundler",
    jsx: "react-jsx",
    allowImportingTsExtensions: true,
    resolveJsonModule: true,
    skipLibCheck: true,
  };
  const include = [entry, `${path.dirname(entry)}/**/*.d.ts`, `${GENERATED}/*`].map((it) =>
    path.resolve(it),
  );

  return write(`${SCRATCH}/tsconfig.json`, JSON.stringify({ compilerOptions, include }));
}

/** Returns the project's files that were checked. @param {string} entry */
async function checkTypes(entry) {
  const folder = path.dirname(entry);
  const config = findAbove(folder, "tsconfig.json") ?? defaultConfig(entry);
  const tsc = [packageCommand(folder, "tsc"), "-p", config, "--noEmit", "--listFiles"];
  const { status, output, errors } = await attempt(tsc);
  const lines = output.split("\n");
  const files = lines.filter((it) => it.startsWith("/")).map((it) => path.relative(".", it));

  if (status !== 0) {
    process.stderr.write(lines.filter((it) => !it.startsWith("/")).join("\n") + errors);
    throw new BuildError(`web::bundle: ${entry} fails its type check`);
  }
  if (!files.some((it) => fs.realpathSync(it) === fs.realpathSync(entry)))
    throw new BuildError(`${config} leaves out ${entry}; add that to its "include"`);
  return files.filter((it) => !it.includes("node_modules/"));
}

/**
 * Passes the style sheets that use Tailwind through it. It looks for classes beside the entry.
 * @param {Bundle} bundle
 * @param {string[]} roots gets each sheet that imports Tailwind
 * @returns {Plugin}
 */
function tailwindPlugin(bundle, roots) {
  const folder = path.dirname(bundle.entry);
  const tailwind = bundle.hasTailwind && packageCommand(folder, "tailwindcss");

  return {
    name: "tailwind",
    setup(build) {
      build.onLoad({ filter: /\.css$/ }, async ({ path: file }) => {
        const text = fs.readFileSync(file, "utf8");
        const isRoot = TAILWIND_IMPORT.test(text);

        if (isRoot && !tailwind)
          return { errors: [{ text: `${path.relative(".", file)} needs \`tailwind = true\`` }] };
        if (!tailwind || (!isRoot && !TAILWIND_RULE.test(text))) return undefined;
        const { status, output, errors } = await attempt([tailwind, "-i", file], { cwd: folder });

        if (status !== 0) return { errors: [{ text: errors.trim() }] };
        // Tailwind itself follows the imports of this sheet.
        if (isRoot || output.includes("@layer theme")) roots.push(file);
        return { contents: output, loader: "default" };
      });
    },
  };
}

/** A script that imports Tailwind's standard sheet. @param {string} folder */
function standardStyles(folder) {
  const standard = path.resolve(findAbove(folder, "node_modules/tailwindcss/index.css") ?? "");

  // The empty rule makes the plugin take this sheet.
  write(`${SCRATCH}/tailwind.css`, `@import ${JSON.stringify(standard)};\n@theme {}\n`);
  return write(`${SCRATCH}/tailwind.js`, 'import "./tailwind.css";\n');
}

/** The kinds of files that assets.d.ts declares as URLs. */
function fileLoaders() {
  const declared = fs
    .readFileSync(`${SHARED}/assets.d.ts`, "utf8")
    .match(/(?<="\*)\.(?!css)\w+(?=")/g);

  return Object.fromEntries((declared ?? []).map((it) => [it, /** @type {const} */ ("file")]));
}

/** A style sheet names a public file by its path on the site. @type {Plugin} */
const sitePaths = {
  name: "site-paths",
  setup(build) {
    build.onResolve({ filter: /^\// }, ({ kind }) =>
      kind === "url-token" ? { external: true } : undefined,
    );
  },
};

/** @param {Bundle} bundle @param {Plugin} tailwind @param {string[]} inject */
async function runEsbuild(bundle, tailwind, inject) {
  /** @type {(name: "esbuild") => typeof import("esbuild")} */
  const require = createRequire(path.resolve(bundle.entry));

  try {
    return await require("esbuild").build({
      entryPoints: [path.resolve(bundle.entry)],
      outdir: `${bundle.folder}/${ASSETS}`,
      publicPath: assetsUrl(bundle),
      entryNames: "[name]-[hash]",
      bundle: true,
      splitting: true,
      minify: true,
      format: "esm",
      target: "es2022",
      jsx: "automatic",
      loader: fileLoaders(),
      plugins: [sitePaths, tailwind],
      inject,
      metafile: true,
      write: false,
    });
  } catch (error) {
    // esbuild has printed the errors of the sources.
    const cause = error instanceof Error && !("errors" in error) ? `: ${error.message}` : "";

    throw new BuildError(`web::bundle: ${bundle.entry} cannot be bundled${cause}`);
  }
}

/** Only esbuild knows whether the page imports Tailwind itself. @param {Bundle} bundle */
async function bundleWithStyles(bundle) {
  /** @type {string[]} */
  const roots = [];
  const tailwind = tailwindPlugin(bundle, roots);
  const result = await runEsbuild(bundle, tailwind, []);

  if (!bundle.hasTailwind || roots.length > 0) return result;
  return runEsbuild(bundle, tailwind, [standardStyles(path.dirname(bundle.entry))]);
}

/**
 * Whether a sheet names further files for Tailwind, which does not tell what it has read.
 * @param {string[]} files
 */
function namesFilesForTailwind(files) {
  return files
    .filter((it) => it.endsWith(".css") && !it.startsWith(SCRATCH) && fs.existsSync(it))
    .some((it) => TAILWIND_FILE.test(fs.readFileSync(it, "utf8")));
}

/** The folder that is served changes only if all tools pass. @param {Bundle} bundle */
async function build(bundle) {
  const isTyped = TYPESCRIPT.test(bundle.entry);
  const tools = ["esbuild"];

  if (isTyped) tools.push("typescript");
  if (bundle.hasTailwind) tools.push("tailwindcss", "@tailwindcss/cli");
  await requirePackages(path.dirname(bundle.entry), tools);
  say(`WEB ${bundle.entry}`);
  const [checked, { outputFiles, metafile }] = await Promise.all([
    isTyped ? checkTypes(bundle.entry) : [],
    bundleWithStyles(bundle),
  ]);
  const bundled = Object.keys(metafile.inputs);

  return {
    read: [...checked, ...bundled],
    hasReadMore: bundle.hasTailwind && namesFilesForTailwind(bundled),
    written: publish(bundle, outputFiles, metafile),
  };
}

/** Returns the files that the page depends on. @param {Bundle} bundle */
export function buildPage(bundle) {
  const folder = path.dirname(bundle.entry);
  const sources = filesBelow(folder);
  const settings = [
    "tsconfig.json",
    "package.json",
    "node_modules/.package-lock.json",
    "pnpm-lock.yaml",
    "yarn.lock",
  ].flatMap((name) => findAbove(folder, name) ?? []);

  if (!fs.existsSync(bundle.entry) || !/\.m?[jt]sx?$/.test(bundle.entry))
    throw new BuildError(`web::bundle: the manifest's folder has no script '${bundle.entry}'`);
  return unlessDone(path.basename(bundle.folder), bundle, [...sources, ...settings], () =>
    build(bundle),
  );
}
