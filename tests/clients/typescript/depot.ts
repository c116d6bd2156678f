// The cell of depot.proto.
import { throws } from "node:assert";
import { AsyncResource } from "node:async_hooks";
import { PassThrough } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { CellError, serve, Status } from "cell-runtime";
import * as host from "cell-runtime/host";
import { CrateSchema, createDepotService, type DepotHandlers, FormSchema } from "./gen/depot.js";
import { DepotClient, type Shelf, ShelfSchema, SumSchema, TextSchema } from "./gen/depot.js";
import { createGreeterService } from "./gen/greeter.js";
import { MessageSchema } from "./gen/mail.js";

throws(() => host.table(undefined as never), /expected a schema/);

const crates = host.table(CrateSchema);
const shelves = host.table(ShelfSchema);
const labels = process.env.BUCKET
  ? host.bucket(process.env.BUCKET, { maxBytes: 18 << 20, readers: ["printer"] })
  : undefined;
const undone = new CellError(Status.NOT_FOUND, "undone");

async function outcome(promise: Promise<unknown>): Promise<string> {
  try {
    await promise;
    return "ok";
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return [error.status, error.message, ...error.details.map(([name]) => name)].join(" ");
  }
}

const names = (rows: { name: string }[]) => rows.map((row) => row.name).join(" ");
const loadOf = async (name: string) => (await shelves.get(name)).load;

const scenes: Record<string, () => AsyncIterable<string | number | bigint>> = {
  async *rows() {
    await shelves.put({ name: "aa", hall: -1, load: 5n });
    await shelves.put({ name: "ab", hall: -1 });
    await shelves.put({ name: "b", hall: 2, load: 7n });
    await shelves.put({ name: "c", hall: 2, load: 1n });
    await shelves.update({ name: "b", hall: 2, load: 8n });
    await shelves.increment("load", -2, "b");
    await shelves.delete("c");
    yield loadOf("b");
    yield names(await Array.fromAsync(shelves.scan({ backwards: true })));
    yield names(
      await Array.fromAsync(shelves.scan({ index: "hall_load", start: [-1], end: [-1] })),
    );
    yield shelves.count({ start: ["a"], prefix: true });
    const { rows, token } = await shelves.page({ limit: 2 });
    yield `${names(rows)}|${names((await shelves.page({ token })).rows)}`;
    const sql = `SELECT hall, CAST(sum(load) AS bigint) AS total FROM shelf
      WHERE name != $1 GROUP BY 1 ORDER BY 2 DESC`;
    for (const sum of await host.query(SumSchema, sql, "ab")) yield [sum.hall, sum.total].join("=");
  },

  async *errors() {
    const { packed = null } = await crates.insert({ label: "one" });
    yield (await crates.getBy("label", "one")).items;
    const sql = `SELECT label AS text FROM crate WHERE packed > $1 AND weight = $2
      AND sealed = $3 AND shelf IS $4 AND tag != $5 AND packed = $6`;
    const parameters = [new Date("2020-01-01"), 1.5, false, null, Buffer.from("x"), packed];
    yield (await host.query(TextSchema, sql, ...parameters)).length;
    yield outcome(crates.insert({ label: "one" }));
    yield outcome(shelves.update({ name: "x" }));
    yield outcome(crates.get(-1n));
    yield outcome(crates.get(1, 2));
    yield outcome(crates.getBy("nope", 1));
    yield outcome(host.query(SumSchema, "SELECT hall FROM shelf"));
    // @ts-expect-error The compiler knows a row's type.
    await outcome(shelves.put({ name: 1 }));
    // @ts-expect-error It also knows a message's fields.
    await outcome(host.validate(FormSchema, { name: "a", nope: 1 }));
  },

  async *torn() {
    const refuse = async () => {
      const load = (await loadOf("t")) + 1n;
      await host.detach(() => shelves.put({ name: "t", load }));
      await loadOf("b");
      throw undone;
    };
    yield await outcome(host.atomic(refuse));
  },

  async *transactions() {
    const seen: string[] = [];
    const inner = async () => {
      await shelves.put({ name: "inner" });
      throw undone;
    };
    await shelves.put({ name: "t" });
    const late = await host.atomic(async () => {
      const load = await loadOf("t");
      if (seen.length === 0) await host.detach(() => shelves.put({ name: "t", load: 10n }));
      seen.push([load, await outcome(host.atomic(inner))].join(" "));
      await outcome(shelves.get("\0"));
      await shelves.put({ name: "t", load: load + 1n });
      return AsyncResource.bind(() => shelves.count());
    });
    yield* seen;
    yield host.atomic(async () => {
      const code = new Uint8Array(10000);
      await Promise.all(
        Array.from({ length: 40 }, (_, i) => crates.insert({ label: `${i}`, code })),
      );
      return (await host.query(TextSchema, "SELECT label AS text FROM crate")).length;
    });
    const { length } = await Array.fromAsync(crates.scan());
    yield [names(await Array.fromAsync(shelves.scan())), await loadOf("t"), length].join(" ");
    yield outcome(late());
    yield outcome(host.atomic(() => shelves.put({ name: "t", load: -1n })));
  },

  async *crash() {
    const fail = async () => {
      await shelves.put({ name: "crashed" });
      throw new Error("on purpose");
    };
    yield await outcome(host.atomic(() => host.mutex("door", fail)));
  },

  async *locks() {
    const knock = () => outcome(host.mutex("door", () => 0, { wait: false }));
    const add = async (token: bigint) => {
      await shelves.put({ name: "n", load: (await loadOf("n")) + 1n });
      return token;
    };
    yield host.mutex("door", async () => {
      await shelves.put({ name: "n" });
      const apart = await host.detach(knock);
      return [await knock(), apart[0], await outcome(host.checkLocks())].join(" ");
    });
    yield new Set(await Promise.all(Array.from({ length: 8 }, () => host.mutex("door", add)))).size;
    yield loadOf("n");
    yield outcome(host.checkLocks());
  },

  async *lead() {
    yield await outcome(host.leader(host.checkLocks));
  },

  async *send() {
    const both = async (runId: string) => {
      await host.publish("shelves", ShelfSchema, { name: `heard-${runId}` }, { key: "k" });
      await host.startJob("build", ShelfSchema, { name: `built-${runId}` }, { runId });
      if (runId === "undone") throw undone;
    };
    yield outcome(host.atomic(() => both("undone")));
    await host.atomic(() => both("atomic"));
    await both("plain");
    await host.startJob("build", ShelfSchema, { name: "late" }, { runId: "late", delayMs: 3.6e6 });
    yield (await outcome(host.publish("shelves", CrateSchema, { id: 1n }))).charAt(0);
  },

  async *statements() {
    yield host.exec("INSERT INTO shelf VALUES ('a', 1, 5), ('b', 1, 0), ($1, $2, 7)", "c", 2);
    const add = "UPDATE shelf SET load = load + $1 WHERE hall = 1 RETURNING hall, load AS total";
    for (const { total } of await host.execReturning(SumSchema, add, 1)) yield total;
    const clear = async () => {
      await host.exec("DELETE FROM shelf");
      throw undone;
    };
    yield outcome(host.atomic(clear));
    yield host.atomic(async () => {
      await shelves.put({ name: "d" });
      const move = "UPDATE shelf SET hall = 9 WHERE load = 0 RETURNING *";
      return names(await host.execReturning(ShelfSchema, move));
    });
    yield (await outcome(host.exec("UPDATE shelf SET load = load - 1"))).charAt(0);
  },

  async *files() {
    if (!labels) throw new Error("BUCKET is not set");
    const data = Buffer.from("0123456".repeat(2_500_000));
    await host.atomic(async () => {
      await labels.put("big", data, { type: "image/png" });
      await shelves.put({ name: "big" });
    });
    const replace = async () => {
      await labels.put("undone", Buffer.from("x"));
      await labels.delete("big");
      throw undone;
    };
    yield outcome(host.atomic(replace));
    const big = await labels.get("big");
    const isNew = Math.abs(Date.now() - big.stored.getTime()) < 3.6e6;
    yield [big.name, big.type, big.size, data.equals(big.data) && isNew].join(" ");
    yield (await labels.stat("big")).sha256;
    yield Buffer.from((await labels.get("big", { offset: 8, length: 3 })).data).toString();
    for (const name of ["a/1", "a/2", "a/3"]) await labels.put(name, new Uint8Array());
    await labels.delete("a/2");
    yield names((await labels.list()).objects);
    yield names((await labels.list("a/", { after: "a/1" })).objects);
    yield outcome(labels.get("undone"));
    yield outcome(labels.put("big", Buffer.concat([data, data])));
  },

  async *measure() {
    await host.span("outer", () => outcome(host.span("inner", () => shelves.get("x"))));
    host.count("crates_total", 3, { hall: "north" });
    host.observe("packing_seconds", 0.25);
    yield "ok";
  },
};

const put = (shelf: Shelf) => shelves.put(shelf).then(() => ({}));

const handlers: DepotHandlers = {
  play: async ({ text }) => ({
    text: scenes[text] ? (await Array.fromAsync(scenes[text]())).join("\n") : "",
  }),
  async store(crate) {
    if (crate.label === "refuse") throw new CellError(Status.RESOURCE_EXHAUSTED, "slow down");
    if (crate.label === "huge") return { label: "x".repeat(17 << 20) };
    if (crate.label === "relay") return new DepotClient(crate.shelf).store({ label: "refuse" });
    return crates.get((await crates.insert(crate)).id);
  },
  check: async () => ({ text: await outcome(host.validate(FormSchema, {})) }),
  hear: put,
  async build(shelf) {
    if (shelf.hall !== 13) return put(shelf);
    await host.sendMail(MessageSchema, { to: [{ address: shelf.name }] });
    throw new CellError(Status.NOT_FOUND, "undone").permanent();
  },
};

/** Makes the current transaction lose a race, unless the shelf has this load already. */
async function lose(load: bigint): Promise<void> {
  if ((await loadOf("race")) !== load) await host.detach(() => shelves.put({ name: "race", load }));
  await shelves.put({ name: "lose" });
}

const streams = createGreeterService({
  greet: () => ({}),
  greetEach: () => [],
  greetAll(requests) {
    const store = async () => {
      for await (const { name } of requests)
        await (name === "lose" ? lose(1n) : shelves.put({ name }));
      return {};
    };
    return host.shield(() => host.atomic(store));
  },
  greetMany() {
    const replies = new PassThrough({ objectMode: true });
    const send = () => {
      replies.write({});
      return lose(2n);
    };
    host.atomic(send).then(
      () => replies.end(),
      (error: unknown) => replies.destroy(error as Error),
    );
    return replies;
  },
});

const close = () => host.shield(() => shelves.put({ name: "closed" }));

function work(signal: AbortSignal): Promise<void> {
  const shift = async () => {
    console.log("working");
    await sleep(1e9, undefined, { signal }).finally(close);
  };
  return host.mutex("shift", shift, { leaseMs: Number(process.env.LEASE) * 1000 });
}

if (process.argv[2]) await host.work(process.argv[2] === "work" ? work : close);
else await serve([createDepotService(handlers), streams]);
