// Turns the topology and each node's counters into rates. The history lives in this tab only.
import { ask } from "./feed.js";
import { nodes, runs } from "./nodes.js";
import { programs } from "./programs.js";
import { routeWaits, routes, streamsLearn, waits } from "./waits.js";

/** @typedef {{ labels: Record<string, string | undefined>, value: number, buckets?: number[] }} Point */
/** @typedef {{ time_ns: string, metrics: { name: string, bounds?: number[], points: Point[] }[] }} Snapshot */
/** @typedef {{ calls: number, errors: number, p99: number, cpu: number, memory: number }} Figures */
/** @typedef {{ calls: number, errors: number }} Flow */
/** @typedef {Figures & { callers: Map<string, Flow>, buckets: number[], version: string }} Load */
/** @typedef {{ node: string, state: string, here: boolean, cells: Record<string, number> }} Member */
/** @typedef {{ name: string, labels: Point["labels"], value: number, rise: number, buckets: number[] }} Change */
/** @import { Program } from "./programs.js" */
/** @import { Route } from "./waits.js" */
/** @typedef {Member & { loads: Map<string, Load>, routes: Map<string, Load>, changes: Change[], past: Snapshot[], at: number, old: string }} MeshNode */

export const HISTORY_MS = 300_000;
// Rates are taken over so many snapshots.
const WINDOW = 5;
/** @type {Figures} */
export const UNKNOWN = { calls: NaN, errors: NaN, p99: NaN, cpu: NaN, memory: NaN };
// The other statuses are answers, such as that there is no such row.
const FAULTS = new Set(
  "UNKNOWN INTERNAL DATA_LOSS UNAVAILABLE DEADLINE_EXCEEDED UNIMPLEMENTED RESOURCE_EXHAUSTED".split(
    " ",
  ),
);
/** @type {Map<string, (Figures & { at: number })[]>} By cell, "app/NAME" or "calls/NAME"; "" is the whole mesh. */
export const history = new Map();
/** @type {number[]} */
let bounds = [];
let recordedAt = 0;

/** @param {number[]} buckets */
function p99(buckets) {
  let rest = 0.99 * buckets.reduce((sum, n) => sum + n, 0);
  for (const [i, n] of buckets.entries()) {
    const low = bounds[i - 1] ?? 0;
    if (n > 0 && rest <= n) return low + ((bounds[i] ?? low) - low) * (rest / n);
    rest -= n;
  }
  return NaN;
}

/** Each point of NOW, with its rise in a second, and that of its buckets since THEN.
 * @param {Snapshot} then @param {Snapshot} now @returns {Change[]} */
function changesBetween(then, now) {
  const seconds = (Number(now.time_ns) - Number(then.time_ns)) / 1e9;
  return now.metrics.flatMap(({ name, points, bounds: edges }) => {
    const earlier = then.metrics.find((family) => family.name === name)?.points ?? [];
    const before = new Map(earlier.map((point) => [JSON.stringify(point.labels), point]));
    if (name === "cell_call_duration_seconds") bounds = edges ?? [];
    return points.map(({ labels, value, buckets = [] }) => {
      const old = before.get(JSON.stringify(labels));
      return {
        name,
        labels,
        value,
        rise: Math.max(0, value - (old?.value ?? 0)) / seconds,
        buckets: buckets.map((n, i) => Math.max(0, n - (old?.buckets?.[i] ?? 0))),
      };
    });
  });
}

/** The load of that NAME, which is new if LOADS has none.
 * @param {Map<string, Load>} loads @param {string} name @returns {Load} */
function loadOf(loads, name) {
  /** @type {Load} */
  const load = loads.get(name) ?? {
    calls: 0,
    errors: 0,
    p99: NaN,
    cpu: 0,
    memory: 0,
    callers: new Map(),
    buckets: [],
    version: "",
  };
  loads.set(name, load);
  return load;
}

/** @param {Load} load @param {number[]} buckets */
function bucketsAdd(load, buckets) {
  load.buckets = buckets.map((n, i) => (load.buckets[i] ?? 0) + n);
  load.p99 = p99(load.buckets);
}

/** By cell. @param {Change[]} changes @param {Set<string>} described cells whose streams are known */
function cellLoads(changes, described) {
  /** @type {Map<string, Load>} */
  const loads = new Map();
  // The front door's time is that of its routes.
  const isTimed = (/** @type {string} */ cell, /** @type {string} */ method) =>
    cell !== "http" && described.has(cell) && !waits(method);
  for (const { name, labels, value, rise, buckets } of changes) {
    const { cell, caller = "", method = "", status = "", version, route } = labels;
    if (!cell || route) continue;
    const load = loadOf(loads, cell);
    if (name === "cell_cpu_seconds_total") load.cpu += rise;
    if (name === "cell_memory_bytes") load.memory += value;
    if (name === "cell_instances" && value && version) load.version = version;
    if (name === "cell_call_duration_seconds" && isTimed(cell, method)) bucketsAdd(load, buckets);
    if (name === "cell_calls_total" && rise) {
      const flow = load.callers.get(caller) ?? { calls: 0, errors: 0 };
      const hasWaited = status === "DEADLINE_EXCEEDED" && waits(method);
      load.callers.set(caller, flow);
      for (const sum of [flow, load]) {
        sum.calls += rise;
        if (FAULTS.has(status) && !hasWaited) sum.errors += rise;
      }
    }
  }
  return loads;
}

/** The requests at a node's front door, by "CELL ROUTE". Only a 5xx is an error.
 * @param {Change[]} changes @param {Route[]} known */
function routeLoads(changes, known) {
  /** @type {Map<string, Load>} */
  const loads = new Map();
  for (const { name, labels, rise, buckets } of changes) {
    const { cell, route, status } = labels;
    if (!cell || !route) continue;
    const load = loadOf(loads, `${cell} ${route}`);
    if (name === "cell_http_request_duration_seconds" && !routeWaits(known, cell, route))
      bucketsAdd(load, buckets);
    if (name === "cell_http_requests_total") {
      load.calls += rise;
      if (status === "5xx") load.errors += rise;
    }
  }
  return loads;
}

/** @param {Load[]} loads @returns {Figures} */
export function total(loads) {
  if (!loads.length) return UNKNOWN;
  const sum = (/** @type {(load: Load) => number} */ of) =>
    loads.reduce((n, load) => n + of(load), 0);
  return {
    calls: sum((load) => load.calls),
    errors: sum((load) => load.errors),
    cpu: sum((load) => load.cpu),
    memory: sum((load) => load.memory),
    p99: p99([...bounds, 0].map((_, i) => sum((load) => load.buckets[i] ?? 0))),
  };
}

/** The nodes whose figures are fresh. */
export const current = () => [...nodes.values()].filter((node) => !node.old && node.loads.size);

/** The requests of the routes that IS_WANTED picks, at all doors.
 * @param {(cell: string, route: string) => boolean} isWanted @returns {Figures} */
export function requests(isWanted) {
  const loads = current().flatMap((node) =>
    [...node.routes].flatMap(([name, load]) => {
      const blank = name.indexOf(" ");
      return isWanted(name.slice(0, blank), name.slice(blank + 1)) ? [load] : [];
    }),
  );
  // A door counts a route only from its first request on.
  if (!loads.length && current().length) return { ...UNKNOWN, calls: 0, errors: 0 };
  return total(loads);
}

/** The loads of these CELLS on all nodes. @param {string[]} cells */
export const loadsOf = (cells) =>
  current().flatMap((node) => cells.flatMap((cell) => node.loads.get(cell) ?? []));

/** @param {string} name @param {Figures} figures */
function historyAdd(name, figures) {
  const kept = history.get(name)?.filter((sample) => sample.at > recordedAt - HISTORY_MS) ?? [];
  history.set(name, [...kept, { ...figures, at: recordedAt }]);
}

/** @param {Program[]} apps */
function record(apps) {
  recordedAt = Date.now();
  /** @type {Map<string, Load[]>} */
  const byCell = new Map();
  for (const node of current())
    for (const [cell, load] of node.loads)
      for (const name of [cell, ""])
        byCell
          .set(name, byCell.get(name) ?? [])
          .get(name)
          ?.push(load);
  for (const [cell, loads] of byCell) historyAdd(cell, total(loads));
  for (const { app, cells } of apps) {
    const calls = total(loadsOf(cells));
    const { cpu, memory } = calls;
    historyAdd(`app/${app}`, { ...requests((cell) => cells.includes(cell)), cpu, memory });
    historyAdd(`calls/${app}`, calls);
  }
}

/** The cells of NODE whose streams are known. It asks those that have had a call.
 * @param {MeshNode} node */
function describedFind(node) {
  /** @type {Set<string>} */
  const described = new Set();
  for (const { name, labels } of node.changes) {
    const { cell = "", version = "" } = labels;
    if (name !== "cell_call_duration_seconds" || !node.cells[cell]) continue;
    if (streamsLearn(node.here ? cell : `${cell}@${node.node}`, version)) described.add(cell);
  }
  return described;
}

/** @param {MeshNode} node @param {Route[]} known */
function loadsMake(node, known) {
  node.loads = cellLoads(node.changes, describedFind(node));
  node.routes = routeLoads(node.changes, known);
  const door = node.loads.get("http");
  for (const { buckets } of node.routes.values())
    if (door && buckets.length) bucketsAdd(door, buckets);
}

/** Take in what has arrived. Returns why the topology is old, or "". */
export function update() {
  const topology = ask("topology", {}, 0.5);
  const members = /** @type {{ nodes: Member[] } | undefined} */ (topology.docs[0])?.nodes ?? [];
  for (const name of nodes.keys()) if (!members.some((it) => it.node === name)) nodes.delete(name);
  for (const member of members) {
    /** @type {MeshNode} */
    const node = nodes.get(member.node) ?? {
      ...member,
      loads: new Map(),
      routes: new Map(),
      changes: [],
      past: [],
      at: 0,
      old: "",
    };
    const isAlive = member.state === "alive";
    nodes.set(member.node, Object.assign(node, isAlive ? member : { state: member.state }));
    node.old = topology.error || (isAlive ? "" : `${member.node} is ${member.state}.`);
    if (node.old) continue;
    const every = Math.max(1, members.length / 10);
    const { docs, error, at } = ask("metrics", { node: member.here ? "" : member.node }, every);
    const now = /** @type {Snapshot | undefined} */ (docs[0]);
    node.old = error || (at && Date.now() - at > 4000 * every ? `${member.node} is late.` : "");
    // A question that nobody repeats is forgotten.
    const known = runs("http") ? routes(30) : [];
    describedFind(node);
    if (!now || at === node.at) continue;
    if (node.past[0]) {
      node.changes = changesBetween(node.past[0], now);
      loadsMake(node, known);
    }
    Object.assign(node, { at, past: [...node.past.slice(1 - WINDOW), now] });
  }
  if (Date.now() - recordedAt >= 1000) record(programs() ?? []);
  return topology.error;
}
