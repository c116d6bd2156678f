// Turns the topology and each node's counters into rates. The history lives in this tab only.
import { ask } from "./feed.js";

/** @typedef {{ labels: Record<string, string | undefined>, value: number, buckets?: number[] }} Point */
/** @typedef {{ time_ns: string, metrics: { name: string, bounds?: number[], points: Point[] }[] }} Snapshot */
/** @typedef {{ calls: number, errors: number, p99: number, cpu: number, memory: number }} Figures */
/** @typedef {{ calls: number, errors: number }} Flow */
/** @typedef {Figures & { callers: Map<string, Flow>, buckets: number[], version: string }} Load */
/** @typedef {{ node: string, state: string, here: boolean, cells: Record<string, number> }} Member */
/** @typedef {Member & { loads: Map<string, Load>, past: Snapshot[], at: number, old: string }} MeshNode */

export const HISTORY_MS = 300_000;
// Rates are taken over so many snapshots.
const WINDOW = 5;
/** @type {Figures} */
export const UNKNOWN = { calls: NaN, errors: NaN, p99: NaN, cpu: NaN, memory: NaN };
/** @type {Map<string, MeshNode>} */
export const nodes = new Map();
/** @type {Map<string, (Figures & { at: number })[]>} By cell; "" is the whole mesh. */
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

/** @param {Snapshot} then @param {Snapshot} now */
function loadsBetween(then, now) {
  const seconds = (Number(now.time_ns) - Number(then.time_ns)) / 1e9;
  /** @type {Map<string, Load>} */
  const loads = new Map();
  for (const { name, points, bounds: edges } of now.metrics) {
    const earlier = then.metrics.find((family) => family.name === name)?.points ?? [];
    const before = new Map(earlier.map((point) => [JSON.stringify(point.labels), point]));
    for (const { labels, value, buckets = [] } of points) {
      const { cell, caller = "", status, version } = labels;
      if (!cell) continue;
      const old = before.get(JSON.stringify(labels));
      const rise = Math.max(0, value - (old?.value ?? 0)) / seconds;
      /** @type {Load} */
      const load = loads.get(cell) ?? {
        calls: 0,
        errors: 0,
        p99: NaN,
        cpu: 0,
        memory: 0,
        callers: new Map(),
        buckets: [],
        version: "",
      };
      loads.set(cell, load);
      if (name === "cell_cpu_seconds_total") load.cpu += rise;
      if (name === "cell_memory_bytes") load.memory += value;
      if (name === "cell_instances" && value && version) load.version = version;
      if (name === "cell_calls_total" && rise) {
        const flow = load.callers.get(caller) ?? { calls: 0, errors: 0 };
        load.callers.set(caller, flow);
        for (const sum of [flow, load]) {
          sum.calls += rise;
          if (status !== "OK") sum.errors += rise;
        }
      }
      if (name === "cell_call_duration_seconds") {
        bounds = edges ?? [];
        load.buckets = buckets.map(
          (n, i) => (load.buckets[i] ?? 0) + Math.max(0, n - (old?.buckets?.[i] ?? 0)),
        );
        load.p99 = p99(load.buckets);
      }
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

function record() {
  const at = (recordedAt = Date.now());
  /** @type {Map<string, Load[]>} */
  const byCell = new Map();
  for (const node of nodes.values())
    for (const [cell, load] of node.old ? [] : node.loads)
      for (const name of [cell, ""])
        byCell
          .set(name, byCell.get(name) ?? [])
          .get(name)
          ?.push(load);
  for (const [cell, loads] of byCell) {
    const kept = history.get(cell)?.filter((sample) => sample.at > at - HISTORY_MS) ?? [];
    history.set(cell, [...kept, { ...total(loads), at }]);
  }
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
    if (!now || at === node.at) continue;
    if (node.past[0]) node.loads = loadsBetween(node.past[0], now);
    Object.assign(node, { at, past: [...node.past.slice(1 - WINDOW), now] });
  }
  if (Date.now() - recordedAt >= 1000) record();
  return topology.error;
}
