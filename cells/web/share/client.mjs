// Generates the typed client from the program itself. No node is needed.
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import path from "node:path";
import { GENERATED, SCRATCH, unlessDone, write } from "./files.mjs";
import { BuildError, attempt, run } from "./tools.mjs";

const DESCRIBE_S = 60;
const EXIT_NOT_FOUND = 3;

/** @param {string[]} flags */
async function sandboxWorks(flags) {
  return (await attempt(["cell-sandbox", "--check", ...flags])).status === 0;
}

/**
 * Most containers forbid bwrap, and must still build. A weaker mode gets a warning, unless
 * CELL_SANDBOX has chosen it.
 * @param {string} program
 */
async function sandboxFlags(program) {
  const chosen = process.env.CELL_SANDBOX;

  if (await sandboxWorks([])) return [];
  if (chosen === "none") return ["--as-owner"];
  if (await sandboxWorks(["--landlock"])) {
    if (chosen !== "landlock")
      console.error(
        `warning: web::bundle: bwrap does not work here, so ${program} runs in the mode landlock; see cell-sandbox(1)`,
      );
    return ["--landlock"];
  }
  console.error(
    `warning: web::bundle: no sandbox works here, so ${program} runs without one; see: cell-sandbox --check`,
  );
  return ["--as-owner"];
}

/**
 * Let PROGRAM write its schema to FILE in place of serving, as `cell deploy` does.
 * @param {string} program
 * @param {string} file
 */
async function describe(program, file) {
  const flags = await sandboxFlags(program);
  const state = path.resolve(fs.mkdtempSync(`${SCRATCH}/describe-`));
  const cgroup = `--cgroup=${path.basename(state).toLowerCase()}`;
  // With a pipe, we would wait for each child that the program leaves.
  const log = `${SCRATCH}/describe.log`;
  const fds = [log, file].map((it) => fs.openSync(it, "w"));

  flags.push(cgroup, `--state=${state}`, `--program=${path.resolve(program)}`, "--describe=3");
  const { status, error } = spawnSync(
    "cell-sandbox",
    [...flags, `${path.basename(program)}.cell`],
    {
      // The control socket is /dev/null, so the program looks for no node.
      env: { ...process.env, CELL_CONTROL_FD: "0", CELL_METERED: "1" },
      stdio: ["ignore", "ignore", ...fds],
      timeout: 1000 * DESCRIBE_S,
      killSignal: "SIGKILL",
    },
  );

  for (const fd of fds) fs.closeSync(fd);
  await attempt(["cell-sandbox", "--cleanup", cgroup]);
  fs.rmSync(state, { recursive: true });
  if (status === 0 && fs.statSync(file).size > 0) return;
  if (error && !("code" in error && error.code === "ETIMEDOUT")) throw error;
  process.stderr.write(fs.readFileSync(log));
  throw new BuildError(
    `web::bundle: ${program} did not tell its routes; it must reach cell_loop_run() within ${DESCRIBE_S} s, without a node or a network`,
  );
}

/** @param {string} program @param {string} client */
async function generate(program, client) {
  const schema = write(`${SCRATCH}/schema`, "");

  await describe(program, schema);
  const { status, output, errors } = await attempt(["cell", "http", "openapi", "--schema", schema]);

  if (status === EXIT_NOT_FOUND) {
    fs.rmSync(client, { force: true });
    return;
  }
  if (status !== 0) throw new BuildError(errors.trim());
  const document = write(`${SCRATCH}/openapi.json`, output);
  const plain = `${SCRATCH}/api.ts`;

  await run(
    ["cell", "generate", document, "--language=typescript", "--browser", "--output", plain],
    "web::bundle: the client was not generated",
  );
  // A tsconfig.json may miss these types: tsc takes "build/web.gen" for the name of a file.
  write(client, `/// <reference path="./assets.d.ts" />\n${fs.readFileSync(plain, "utf8")}`);
}

/** @param {string} program */
export async function buildClient(program) {
  const client = `${GENERATED}/api.ts`;

  await unlessDone("client", null, [program], async () => {
    await generate(program, client);
    return { read: [], written: [client] };
  });
}
