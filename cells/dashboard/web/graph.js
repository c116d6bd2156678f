// Pictures: the graph of nodes and cells, and the plots.
import { h, percent, rate, scroller, size, time, to } from "./dom.js";
import { HISTORY_MS, UNKNOWN, history, total } from "./mesh.js";
import { nodes } from "./nodes.js";

/** @import { Part } from "./dom.js" */
/** @import { Flow, Load, MeshNode } from "./mesh.js" */
/** @typedef {{ cell: string, node: MeshNode, load?: Load | undefined, ins: [Box, Flow][], rank: number, y: number }} Box */

// These cells mostly talk about the mesh itself, and to the dashboard. They get no arrows.
const PLUMBING = new Set(
  "nucleus gateway log vivaldi telemetry dht autoscaler registry consensus".split(" "),
);
const [WIDTH, PITCH, LEFT, PORT] = [148, 292, 20, 22];

/** @param {MeshNode} node */
export const age = (node) =>
  node.at ? `old: ${Math.round((Date.now() - node.at) / 1000)} s` : "no figures";

/** @param {string[] | undefined} own */
function boxesFind(own) {
  /** @type {Map<string, Box>} */
  const boxes = new Map();
  const boxOf = (/** @type {string} */ cell, /** @type {MeshNode} */ node) => {
    const id = `${cell}@${node.node}`;
    /** @type {Box} */
    const box = boxes.get(id) ?? { cell, node, load: node.loads.get(cell), ins: [], rank: 0, y: 0 };
    boxes.set(id, box);
    return box;
  };
  for (const node of nodes.values())
    for (const [cell, load] of node.loads)
      for (const [caller, flow] of load.callers) {
        // The front door cannot name its clients.
        const isWeb = cell === "http" && caller === "unknown";
        const [from = "", at = node.node] = isWeb ? ["the web"] : caller.split("@");
        if (PLUMBING.has(cell) || PLUMBING.has(from) || from === cell) continue;
        if (own && !isWeb && !flow.errors && !own.includes(cell) && !own.includes(from)) continue;
        boxOf(cell, node).ins.push([boxOf(from, nodes.get(at) ?? node), flow]);
      }
  // A box stands right of its callers. The bound on rounds ends cycles.
  for (let round = 0; round < 5; round++)
    for (const box of boxes.values())
      box.rank = Math.min(5, Math.max(0, ...box.ins.map(([from]) => from.rank + 1)));
  return [...boxes.values()].sort(
    (a, b) =>
      Number(b.cell === "the web") - Number(a.cell === "the web") || a.cell.localeCompare(b.cell),
  );
}

const left = (/** @type {Box} */ box) => LEFT + box.rank * PITCH;
const height = (/** @type {Box} */ box) => Math.max(58, box.ins.length * PORT + 8);

/** @param {Box} box */
function arrows(box) {
  return box.ins.map(([from, flow], i) => {
    const [x0, y0] = [left(from) + WIDTH, from.y + height(from) / 2];
    const [x, y] = [left(box), box.y + height(box) / 2 + (i - (box.ins.length - 1) / 2) * PORT];
    const errors = flow.errors ? ` · ${percent(flow.errors / flow.calls)} err` : "";
    const bend = from.rank < box.rank ? x - 128 : x0 + 30;
    // An arrow that skips a column passes above the boxes, or it would seem to start there.
    const over = box.rank - from.rank > 1 ? from.y - 6 : y0;
    const start = over === y0 ? "" : `c14 0 6 ${over - y0} 24 ${over - y0}`;
    const d = `M${x0} ${y0}${start}H${bend - 14}C${bend} ${over} ${x - 140} ${y} ${x - 120} ${y}H${x - 6}`;
    return h(
      `g.arrow.${box.node.old ? "old" : errors ? "bad" : "live"}`,
      {},
      h("path.line", { d }),
      h("path.tip", { d: `M${x} ${y}l-8 -4v8z` }),
      h("text", { x: x - 11, y: y - 6 }, `${rate(flow.calls)} · ${time(box.load?.p99 ?? NaN)}`),
      errors && h("text", { x: x - 11, y: y + 14 }, errors.slice(3)),
    );
  });
}

/** @param {Box} box */
function boxDraw(box) {
  const { cpu, memory } = box.load ?? UNKNOWN;
  const [x, y, count] = [left(box), box.y + height(box) / 2, box.node.cells[box.cell] ?? 0];
  return h(
    box.load ? "a.box" : "g.box",
    { href: box.load && to("cell", box.cell) },
    h("rect", { x, y: box.y, width: WIDTH, height: height(box), rx: 10 }),
    h(`circle.${count && !box.node.old ? "good" : "dim"}`, { cx: x + 16, cy: y - 9, r: 4 }),
    h("text.name", { x: x + 28, y: y - 4 }, box.cell.slice(0, 13), count > 1 && ` ×${count}`),
    h(
      "text.dim",
      { x: x + 12, y: y + 16 },
      box.load ? `${percent(cpu)} CPU · ${size(memory)}` : "callers",
    ),
  );
}

/** One lane for each node. Cells with calls are boxes, and the others are named below them.
 * @param {string[] | undefined} only the calls of these cells and of the web, and those that fail */
export function graph(only) {
  const boxes = boxesFind(only);
  const width = Math.max(1196, ...boxes.map((box) => left(box) + WIDTH + LEFT));
  /** @type {Part[]} */
  const labels = [];
  let top = 0;
  const lanes = [...nodes.values()].map((node) => {
    const [y, own] = [top, boxes.filter((box) => box.node === node)];
    /** @type {number[]} */
    const ends = [];
    for (const box of own) ends[box.rank] = (box.y = ends[box.rank] ?? y + 42) + height(box) + 12;
    let [x, row] = [LEFT, Math.max(y + 40, ...Object.values(ends))];
    const chips = Object.keys(node.cells)
      .filter((cell) => !own.some((box) => box.cell === cell))
      .map((cell) => {
        const wide = cell.length * 7 + 18;
        if (x + wide > width - LEFT) [x, row] = [LEFT, row + 30];
        x += wide + 6;
        return h(
          "a.chip",
          { href: to("cell", cell) },
          h("rect", { x: x - wide - 6, y: row, width: wide, height: 24, rx: 12 }),
          h("text", { x: x - 6 - wide / 2, y: row + 16 }, cell),
        );
      });
    const { cpu, memory } = total([...node.loads.values()]);
    labels.push(...chips);
    top = row + 48;
    return h(
      node.old ? "g.lane.old" : "g.lane",
      {},
      h("rect", { x: 1, y: y + 1, width: width - 2, height: top - y - 12, rx: 12 }),
      h(
        "text.name",
        { x: LEFT, y: y + 27 },
        node.node,
        node.old && ` · ${node.state} · ${age(node)}`,
      ),
      h("text.dim.end", { x: width - LEFT, y: y + 27 }, `${percent(cpu)} CPU · ${size(memory)}`),
    );
  });
  return scroller(
    "Graph of the mesh",
    h(
      "svg.graph",
      { viewBox: `0 0 ${width} ${top}` },
      h("g", {}, lanes),
      h("g", {}, boxes.map(arrows)),
      h("g", {}, boxes.map(boxDraw), labels),
    ),
  );
}

/** @param {{ kind: string, title: string, figure: string, label: string, path: string }} parts */
function plot({ kind, title, figure, label, path }) {
  return h(
    `div.card.plot.${kind}`,
    {},
    h("span.dim", {}, title),
    h("strong", {}, figure),
    h(
      "svg",
      { viewBox: "0 0 200 40", preserveAspectRatio: "none", role: "img", "aria-label": label },
      h("path", { d: path }),
    ),
  );
}

/** Five plots of a NAME in the history. A line has gaps where nothing is known.
 * @param {string} name @param {string} [calls] the title of the first */
export function plots(name, calls = "Calls") {
  const [samples, now] = [history.get(name) ?? [], Date.now()];
  const span = Math.min(HISTORY_MS, Math.max(5000, now - (samples[0]?.at ?? now)));
  const last = samples.at(-1);
  const kinds = /** @type {const} */ ([
    ["calls", calls, rate],
    ["errors", "Errors", rate],
    ["p99", "p99", time],
    ["cpu", "CPU", percent],
    ["memory", "Memory", size],
  ]);
  return h(
    "div.plots",
    {},
    kinds.map(([key, title, format]) => {
      const known = samples.filter((sample) => Number.isFinite(sample[key]));
      const most = Math.max(1e-9, ...known.map((sample) => sample[key]));
      const d = known.map((sample, i) => {
        const move = sample.at - (known[i - 1]?.at ?? 0) > 6000 ? "M" : "L";
        return `${move}${(200 - ((now - sample.at) / span) * 200).toFixed(1)} ${(38 - (sample[key] / most) * 34).toFixed(1)}`;
      });
      return plot({
        kind: key,
        title: last && now - last.at > 3000 ? `${title} (old)` : title,
        figure: format(last?.[key] ?? NaN),
        label: `${title}: at most ${format(most)}`,
        path: d.join(""),
      });
    }),
  );
}

/** A plot of VALUES at even distances, from the least to the most.
 * @param {string} title @param {number[]} values @param {(n: number) => string} format */
export function series(title, values, format) {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const points = (values.length > 1 ? values : [most, most]).map((value, i, all) => {
    const share = most > least ? (value - least) / (most - least) : 0.5;
    return `${((i / (all.length - 1)) * 200).toFixed(1)} ${(38 - share * 34).toFixed(1)}`;
  });
  const label = `${title}: ${format(least)} to ${format(most)}`;
  const figure = format(values.at(-1) ?? NaN);
  return plot({ kind: "series", title: label, figure, label, path: `M${points.join("L")}` });
}
