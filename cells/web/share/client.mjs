// Generates the typed client from the program itself. No node is needed.
import fs from "node:fs";
import path from "node:path";
import { GENERATED, SCRATCH, unlessDone, write } from "./files.mjs";
import { BuildError, attempt, run } from "./tools.mjs";

const DESCRIBE_MS = 60_000;
const EXIT_NOT_FOUND = 3;

/**
 * Let PROGRAM write its schema to FILE in place of serving. It cannot reach a node.
 * @param {string} program
 * @param {string} file
 */
async function describe(program, file) {
  const fd = fs.openSync(file, "w");
  const home = fs.mkdtempSync(`${SCRATCH}/describe.`);

  try {
    await run([path.resolve(program)], `web::bundle: ${program} did not tell its routes`, {
      env: { ...process.env, CELL_DESCRIBE_FD: "3", CELL_RUNDIR: home, CELL_STATEDIR: home },
      stdio: ["ignore", "ignore", "pipe", fd],
      timeout: DESCRIBE_MS,
    });
  } finally {
    fs.closeSync(fd);
    fs.rmSync(home, { recursive: true });
  }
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

  await run(
    ["cell", "generate", document, "--language=typescript", "--browser", "--output", client],
    "web::bundle: the client was not generated",
  );
}

/** @param {string} program */
export async function buildClient(program) {
  const client = `${GENERATED}/api.ts`;

  await unlessDone("client", null, [program], async () => {
    await generate(program, client);
    return { read: [], written: [client] };
  });
}
