// Behaves as cells/greeter.
import { setTimeout as sleep } from "node:timers/promises";
import { CellError, serve, Status } from "cell-runtime";
import { createGreeterService, type GreeterHandlers } from "./gen/greeter.js";

const NAME_MAX_BYTES = 256;
const COUNT_MAX = 1_000_000;
const EVERYBODY_MAX_BYTES = 4096;

let greetings = 0n;

function checkName(name: string): string {
  const size = Buffer.byteLength(name);
  if (size === 0) throw new CellError(Status.INVALID_ARGUMENT, "a greeting needs a name");
  if (size > NAME_MAX_BYTES) {
    throw new CellError(
      Status.INVALID_ARGUMENT,
      `a name of ${size} bytes, limit ${NAME_MAX_BYTES}`,
    );
  }
  return name;
}

function sayHello(name: string): { text: string; number: bigint } {
  return { text: `Hello, ${name}!`, number: ++greetings };
}

const handlers: GreeterHandlers = {
  greet: ({ name }) => sayHello(checkName(name)),

  async *greetMany({ name, count, intervalMs }, { signal }) {
    checkName(name);
    if (count > COUNT_MAX) {
      throw new CellError(Status.INVALID_ARGUMENT, `${count} greetings, limit ${COUNT_MAX}`);
    }
    for (let i = 0; i < count; i++) {
      if (i > 0 && intervalMs > 0) await sleep(intervalMs, undefined, { signal });
      yield sayHello(name);
    }
  },

  async greetAll(hellos) {
    let everybody = "";
    for await (const { name } of hellos) {
      everybody += (everybody ? ", " : "") + checkName(name);
      if (Buffer.byteLength(everybody) >= EVERYBODY_MAX_BYTES) {
        throw new CellError(
          Status.RESOURCE_EXHAUSTED,
          `these names do not fit into ${EVERYBODY_MAX_BYTES} bytes`,
        );
      }
    }
    if (!everybody) throw new CellError(Status.INVALID_ARGUMENT, "nobody was named");
    return sayHello(everybody);
  },

  async *greetEach(hellos) {
    for await (const { name } of hellos) yield sayHello(checkName(name));
  },
};

await serve(createGreeterService(handlers));
