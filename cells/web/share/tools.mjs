// Runs other programs, and finds the project's packages.
import { spawn } from "node:child_process";
import fs from "node:fs";
import path from "node:path";
import { findAbove } from "./files.mjs";

/** A failure whose message says all that the user needs. */
export class BuildError extends Error {}

/**
 * Run a program to its end. One that cannot start has the status 127.
 * @param {string[]} words
 * @param {import("node:child_process").SpawnOptions} [options]
 * @returns {Promise<{ status: number, output: string, errors: string }>}
 */
export function attempt([program = "", ...words], options) {
  const child = spawn(program, words, { stdio: ["ignore", "pipe", "pipe"], ...options });
  let output = "";
  let errors = "";

  child.stdout?.setEncoding("utf8").on("data", (text) => (output += String(text)));
  child.stderr?.setEncoding("utf8").on("data", (text) => (errors += String(text)));
  return new Promise((resolve) => {
    child.on("error", (error) => {
      resolve({ status: 127, output, errors: `${error.message}\n` });
    });
    child.on("close", (status) => {
      resolve({ status: status ?? 1, output, errors });
    });
  });
}

/**
 * The output of a program. If that fails, show its errors and throw FAILURE.
 * @param {string[]} words
 * @param {string} failure
 * @param {import("node:child_process").SpawnOptions} [options]
 */
export async function run(words, failure, options) {
  const { status, output, errors } = await attempt(words, options);

  if (status === 0) return output;
  process.stderr.write(errors);
  throw new BuildError(failure);
}

/**
 * Print a line as cell.mk does, unless make has the flag -s.
 * @param {string} line
 */
export function say(line) {
  if (!/^\w*s/.test(process.env.MAKEFLAGS ?? "")) console.log(line);
}

/**
 * The path of a command that the project's packages have.
 * @param {string} folder
 * @param {string} name
 */
export function packageCommand(folder, name) {
  const found = findAbove(folder, `node_modules/.bin/${name}`);

  if (!found)
    throw new BuildError(`node_modules has no command ${name}; run: ${npm(folder)} rebuild`);
  return path.resolve(found);
}

/**
 * The command npm for the packages of FOLDER, as typed in the project's folder.
 * @param {string} folder
 */
function npm(folder) {
  const home = path.dirname(findAbove(folder, "package.json") ?? ".");

  return home === "." ? "npm" : `npm --prefix '${home}'`;
}

/** @param {string} folder */
function listedPackages(folder) {
  const file = findAbove(folder, "package.json");

  if (!file) return [];
  try {
    /** @type {unknown} */
    const parsed = JSON.parse(fs.readFileSync(file, "utf8").trim());
    const lists = /** @type {{ dependencies?: object, devDependencies?: object }} */ (parsed);

    return Object.keys({ ...lists.dependencies, ...lists.devDependencies });
  } catch (error) {
    throw new BuildError(`${file} is no JSON in UTF-8: ${String(error)}`);
  }
}

/**
 * Throw unless TOOLS are installed, and all that package.json lists.
 * @param {string} folder
 * @param {string[]} tools
 */
export async function requirePackages(folder, tools) {
  const listed = listedPackages(folder);
  const missing = [...new Set([...tools, ...listed])].filter(
    (name) => !findAbove(folder, `node_modules/${name}/package.json`),
  );
  // Later versions of Tailwind need Node 20, and Debian 12 has 18.
  const version = parseInt(process.versions.node) < 20 ? "@4.1" : "";
  const added = missing
    .filter((name) => !listed.includes(name))
    .map((name) => (name.includes("tailwindcss") ? name + version : name));
  let advice = `${npm(folder)} install`;

  if (missing.length === 0) return;
  if (process.env.NODE_ENV === "production") advice += " --include=dev";
  if (added.length > 0) advice += ` --save-dev ${added.join(" ")}`;
  if ((await attempt(["npm", "--version"])).status !== 0)
    advice = `sudo apt install npm && ${advice}`;
  throw new BuildError(`web::bundle: the page needs ${missing.join(", ")}; run: ${advice}`);
}
