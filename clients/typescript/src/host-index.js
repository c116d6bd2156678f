// host.d.ts declares and documents these exports.
"use strict";
/** @import * as api from "./host.js" */
/** @import { Step } from "./host-step.js" */
const { performance } = require("#node");
const { hooks } = require("./context.js");
const { CellError, isError, Status } = require("./error.js");
const { around, run, StepStream } = require("./host-block.js");
const { bucketOf } = require("./host-bucket.js");
const { currentScope, decode, encode, encodeReal, encodeValue, Op } = require("./host-step.js");
const { originOf, post, runAlone, scopes, statusOf, traceOf, typeOf } = require("./host-step.js");
const { serve } = require("./server.js");

const SAMPLED = 1;
const METRIC = /^[a-zA-Z_:][\w:]{0,127}$/;

/** @type {Set<api.Schema>} */
const undeclared = new Set();
/** @type {Set<Step>} */
const newBuckets = new Set();
/** @type {Promise<void> | undefined} */
let declaring;

hooks.beforeServe = declare;
hooks.onCall = (context, call) => {
  scopes.enterWith({ context, call, limit: context });
};

/** Creates or migrates all new tables together, as they may refer to each other. */
async function declare() {
  while (undeclared.size + newBuckets.size > 0)
    await (declaring ??= declareNew().finally(() => (declaring = undefined)));
}

async function declareNew() {
  const [schemas, buckets] = [[...undeclared], [...newBuckets]];
  for (const step of buckets) await runAlone(step);
  await runAlone({ op: Op.DECLARE, types: await Promise.all(schemas.map(typeOf)) });
  for (const schema of schemas) undeclared.delete(schema);
  for (const step of buckets) newBuckets.delete(step);
}

/**
 * Runs a step once the tables exist. They also decide where the outbox is.
 * @param {api.Schema | undefined} schema
 * @param {Step} step
 */
function runOn(schema, step) {
  return run(step, async () => {
    await declare();
    return { types: schema && (await typeOf(schema)) };
  });
}

/** @param {api.Range} range */
function bounds({ index, start = [], end = [], prefix, backwards }) {
  const [values, to] = [start.map(encodeValue), end.map(encodeValue)];
  return { name: index, values, to, prefix, backwards };
}

/**
 * @template Init, Row
 * @param {api.Schema<Init, Row>} schema
 */
function table(schema) {
  /** @type {api.Table<Init, Row>} */
  const self = {
    get: (...key) => self.getBy("", ...key),
    async getBy(name, ...key) {
      const { rows } = await runOn(schema, { op: Op.GET, name, values: key.map(encodeValue) });
      return decode(schema, rows[0]);
    },
    async put(row) {
      await runOn(schema, { op: Op.PUT, body: encode(schema, row) });
    },
    async insert(row) {
      const { rows } = await runOn(schema, { op: Op.INSERT, body: encode(schema, row) });
      return decode(schema, rows[0]);
    },
    async update(row) {
      await runOn(schema, { op: Op.UPDATE, body: encode(schema, row) });
    },
    async delete(...key) {
      await runOn(schema, { op: Op.DELETE, values: key.map(encodeValue) });
    },
    async increment(name, number, ...key) {
      await runOn(schema, { op: Op.INCREMENT, name, number, values: key.map(encodeValue) });
    },
    async count(range = {}) {
      return Number((await runOn(schema, { op: Op.COUNT, ...bounds(range) })).number);
    },
    async page(range = {}) {
      const step = { op: Op.SCAN, ...bounds(range), number: range.limit, text: range.token };
      const { rows, text } = await runOn(schema, step);
      return { rows: rows.map((row) => decode(schema, row)), token: text };
    },
    async *scan(range) {
      let token = "";
      do {
        const page = await self.page({ ...range, token });
        yield* page.rows;
        token = page.token;
      } while (token);
    },
  };
  originOf(schema); // A wrong argument would otherwise fail each use of every table.
  undeclared.add(schema);
  return self;
}

/** @type {typeof api.query} */
async function query(schema, text, ...parameters) {
  const { rows } = await runOn(schema, { op: Op.QUERY, text, values: parameters.map(encodeValue) });
  return rows.map((row) => decode(schema, row));
}

/** @type {typeof api.exec} */
async function exec(text, ...parameters) {
  const step = { op: Op.EXEC, text, values: parameters.map(encodeValue) };
  return Number((await runOn(undefined, step)).number);
}

/** @type {typeof api.execReturning} */
async function execReturning(schema, text, ...parameters) {
  const { rows } = await runOn(schema, { op: Op.EXEC, text, values: parameters.map(encodeValue) });
  return rows.map((row) => decode(schema, row));
}

/** @type {typeof api.bucket} */
function bucket(name, { maxBytes, readers = [], writers = [], of } = {}) {
  const [values, to] = [readers.map(encodeValue), writers.map(encodeValue)];
  newBuckets.add({ op: Op.BUCKET, name, number: maxBytes, values, to, text: of });
  return bucketOf(name, declare);
}

/** @type {typeof api.atomic} */
function atomic(body) {
  const { call } = currentScope();
  /** @type {number | undefined} */
  let messages;
  return around({ op: Op.ATOMIC }, () => {
    messages ??= call?.messages;
    if (messages === call?.messages) return body();
    const text = "the transaction lost a race, and cannot run again: it used a stream";
    throw new CellError(Status.ABORTED, text);
  });
}

/** @type {typeof api.mutex} */
function mutex(name, body, { leaseMs = 0, wait = true } = {}) {
  return around({ op: Op.MUTEX, name, number: Math.ceil(leaseMs / 1000), noWait: !wait }, body);
}

/** @type {typeof api.leader} */
function leader(body, { leaseMs = 0 } = {}) {
  return around({ op: Op.LEADER, number: Math.ceil(leaseMs / 1000) }, body);
}

async function checkLocks() {
  await run({ op: Op.HELD });
}

/** @type {typeof api.shield} */
function shield(body) {
  return scopes.run({ ...currentScope(), limit: undefined }, body);
}

/** @type {typeof api.detach} */
function detach(body) {
  return scopes.run({}, body);
}

/** @type {typeof api.work} */
async function work(body, services = [], options) {
  const news = new StepStream("Work");
  const drain = new AbortController();
  const { signal } = drain;
  const onDrain = () => {
    drain.abort(new CellError(Status.CANCELLED, "the cell drains"));
  };
  const served = serve(services, options);
  try {
    const ready = news.receive().catch(() => served);
    if (!(await Promise.race([served, ready]))) return;
    news.receive().then(onDrain, onDrain);
    await scopes.run({ limit: { signal, remainingMs: Infinity } }, body, signal);
    // The host drains now, so the services finish their calls.
    await runAlone({ op: Op.STOP }).catch(() => undefined);
  } catch (error) {
    const isAbort = isError(error) && error.name === "AbortError";
    if (!signal.aborted || !(isAbort || statusOf(error) === Status.CANCELLED)) throw error;
  } finally {
    news.close();
  }
  await served;
}

/** @type {typeof api.validate} */
async function validate(schema, message) {
  const step = { op: Op.VALIDATE, body: encode(schema, message), types: await typeOf(schema) };
  await runAlone(step, currentScope());
}

/** @type {typeof api.publish} */
async function publish(name, schema, message, { key } = {}) {
  const values = encodeValue(currentScope().context?.user ?? "");
  await runOn(schema, { op: Op.PUBLISH, name, text: key, body: encode(schema, message), values });
}

/** @type {typeof api.sendMail} */
async function sendMail(schema, message) {
  await runOn(schema, { op: Op.SEND_MAIL, body: encode(schema, message) });
}

/** @type {typeof api.startJob} */
async function startJob(name, schema, request, { runId, delayMs = 0 } = {}) {
  const [body, number] = [encode(schema, request), Math.round(delayMs * 1000)];
  await runOn(undefined, { op: Op.START_JOB, name, text: runId, body, number });
}

/** @param {number} length */
function randomHex(length) {
  return Array.from({ length }, () => Math.floor(Math.random() * 16).toString(16)).join("");
}

/** @type {typeof api.span} */
async function span(name, body) {
  const outer = traceOf(currentScope());
  const own = {
    ...(outer ?? { traceId: randomHex(32), traceFlags: SAMPLED }),
    spanId: randomHex(16),
  };
  const [values, beganMs] = [encodeValue(new Date()), performance.now()];
  let status = 0;
  try {
    return await scopes.run({ ...currentScope(), span: own }, body, own);
  } catch (error) {
    status = statusOf(error);
    throw error;
  } finally {
    const number = Math.round((performance.now() - beganMs) * 1e6);
    const parent = outer && Buffer.from(outer.spanId, "hex");
    if (own.traceFlags & SAMPLED)
      void post({ op: Op.SPAN, name, body: parent, values, number, status }, { span: own });
  }
}

/** @type {(op: number, name: string, value: number, labels: Record<string, string>) => void} */
function sample(op, name, value, labels) {
  if (!METRIC.test(name))
    throw new TypeError(`"${name}" is not a metric's name, such as "orders_total"`);
  const sorted = Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
  const lines = sorted.map((label) => label.join(":").replaceAll("\n", " "));
  void post({ op, name: [name, ...lines].join("\n"), values: encodeReal(value) });
}

/** @type {typeof api.count} */
function count(name, amount = 1, labels = {}) {
  sample(Op.ADD, name, amount, labels);
}

/** @type {typeof api.observe} */
function observe(name, seconds, labels = {}) {
  sample(Op.OBSERVE, name, seconds, labels);
}

module.exports = {
  atomic,
  bucket,
  checkLocks,
  count,
  detach,
  exec,
  execReturning,
  leader,
  mutex,
  observe,
  publish,
  query,
  shield,
  sendMail,
  span,
  startJob,
  table,
  validate,
  work,
};
