// The picture of an application: routes on the left, cells in the middle, topics on the right.
import { h, percent, rate, scroller, size, time, to } from "./dom.js";
import { current, loadsOf, requests, total } from "./mesh.js";

/** @import { Kid } from "./dom.js" */
/** @typedef {{ cell: string, kind: string, name: string, detail: string }} Declaration */
/** @typedef {{ cell: string, ready: number, count: number }} Deployment */
/** @typedef {{ app: string, release: number, env: string, host: string, state: string, deployments: Deployment[], declarations: Declaration[], settings: unknown[] }} Release */
/** @typedef {{ x: number, width: number }} Column */
/** @typedef {{ top: number, bottom: number, parts: Kid }} Block */

const WIDTH = 1196;
/** @type {Record<"routes" | "cells" | "topics", Column>} */
const COLUMNS = {
  routes: { x: 1, width: 350 },
  cells: { x: 450, width: 400 },
  topics: { x: 1015, width: 180 },
};
const [ROW, HEAD, PAD, GAP, LETTER] = [26, 58, 14, 22, 6.6];
// A cell with more routes shows the first ones. Its own page has all.
const ROUTES_MAX = 14;

const right = (/** @type {Column} */ column) => column.x + column.width;

/** @param {string} words @param {number} n */
const cut = (words, n) => (words.length > n ? `${words.slice(0, n - 1)}…` : words);

/** @param {Column} column @param {number} top @param {number} bottom */
const frame = ({ x, width }, top, bottom) =>
  h("rect", { x, y: top, width, height: bottom - top, rx: 10 });

/** An arrow along PATH. It ends at X and Y, and points right if SIDE is 1, or left if -1.
 * @param {{ path: string, x: number, y: number, side: number, isBad?: boolean }} shape @param {Kid} label */
function arrow({ path, x, y, side, isBad }, label) {
  return h(
    isBad ? "g.arrow.bad" : "g.arrow.live",
    {},
    h("path.line", { d: path }),
    h("path.tip", { d: `M${x} ${y}l${-8 * side} -4v8z` }),
    label && h(side > 0 ? "text" : "text.start", { x: x - 11 * side, y: y - 6 }, label),
  );
}

/** @param {string} cell @param {Declaration[]} routes @param {number} top @returns {Block} */
function routesDraw(cell, routes, top) {
  const column = COLUMNS.routes;
  const rows = routes.slice(0, ROUTES_MAX).map(({ name }, i) => {
    const { calls, errors } = requests((its, route) => its === cell && route === name);
    const [verb = "", path = ""] = name.split(" ");
    const y = top + 23 + i * ROW;
    return [
      h("text.verb", { x: column.x + PAD, y }, verb),
      h("text", { x: column.x + 76, y }, cut(path, 30)),
      h(errors ? "text.end.bad" : "text.end.dim", { x: right(column) - PAD, y }, rate(calls)),
    ];
  });
  if (routes.length > ROUTES_MAX) {
    const at = { x: column.x + PAD, y: top + 23 + ROUTES_MAX * ROW };
    rows.push([h("text.dim", at, `and ${routes.length - ROUTES_MAX} more`)]);
  }
  const bottom = top + rows.length * ROW + 12;
  const { calls, errors, p99 } = requests((its) => its === cell);
  const [x, y] = [COLUMNS.cells.x, top + 19];
  const shape = { path: `M${right(column)} ${y}H${x - 6}`, x, y, side: 1, isBad: errors > 0 };
  const parts = [
    h("g.route", {}, frame(column, top, bottom), rows),
    arrow(shape, calls > 0 && `${rate(calls)} · ${time(p99)}`),
  ];
  return { top, bottom, parts };
}

/** Tables, indexes, buckets and jobs, in rows within their cell. A table is a link to its rows.
 * @param {Declaration[]} items @param {number} top @returns {Block} */
function chipsDraw(items, top) {
  const column = COLUMNS.cells;
  let [x, y] = [column.x + PAD, top];
  const parts = items.map(({ cell, kind, name, detail }) => {
    const label = cut(name, 40);
    const width = (kind.length + label.length + 1) * LETTER + 18;
    if (x + width > right(column) - PAD) [x, y] = [column.x + PAD, y + 30];
    const href = kind === "table" && !detail && to("tables", cell, name);
    const chip = h(
      `${href ? "a" : "g"}.chip.${kind}`,
      { href },
      h("rect", { x, y, width, height: 24, rx: 12 }),
      h("text", { x: x + width / 2, y: y + 16 }, `${kind} `, h("tspan", {}, label)),
    );
    x += width + 6;
    return chip;
  });
  return { top, bottom: items.length ? y + 24 + PAD : top, parts };
}

/** @param {Deployment} deployment @param {Declaration[]} items @param {number} top @returns {Block} */
function cellDraw({ cell, ready, count }, items, top) {
  const column = COLUMNS.cells;
  const { cpu, memory } = total(loadsOf([cell]));
  const chips = chipsDraw(items, top + HEAD);
  const parts = [
    h(
      "a.box",
      { href: to("cell", cell) },
      frame(column, top, chips.bottom),
      h(ready < count ? "circle.bad" : "circle.good", { cx: column.x + 18, cy: top + 20, r: 4 }),
      h("text.name", { x: column.x + 30, y: top + 25 }, cut(cell, 30)),
      h("text.dim.end", { x: right(column) - PAD, y: top + 25 }, `${ready} of ${count} ready`),
      h("text.dim", { x: column.x + PAD, y: top + 45 }, `${percent(cpu)} CPU · ${size(memory)}`),
    ),
    chips.parts,
  ];
  return { top, bottom: chips.bottom, parts };
}

/** Deliveries a second, and what waits. Each node with a replicated topic tells the same backlog.
 * @param {string} topic @param {string} group */
function groupFigures(topic, group) {
  const changes = current()
    .flatMap((node) => node.changes)
    .filter(({ labels }) => labels["topic"] === topic && labels["group"] === group);
  const named = (/** @type {string} */ name) => changes.filter((it) => it.name === name);
  const most = (/** @type {string} */ name) => Math.max(0, ...named(name).map((it) => it.value));
  const delivered = named("cell_stream_delivered_total").reduce((n, it) => n + it.rise, 0);
  return {
    delivered: changes.length ? delivered : NaN,
    lag: most("cell_stream_lag"),
    dead: most("cell_stream_dead_letters"),
  };
}

/** The arrow between a topic's box at Y_TOPIC and a cell's at Y_CELL.
 * @param {Declaration} use a "topic", which the cell publishes, or a "group"
 * @param {number} yCell @param {number} yTopic */
function topicArrow(use, yCell, yTopic) {
  const [from, until] = [right(COLUMNS.cells), COLUMNS.topics.x];
  const path = `M${from + 6} ${yCell}H${until - 70}C${until - 30} ${yCell} ${until - 45} ${yTopic} ${until - 6} ${yTopic}`;
  if (use.kind === "topic") return arrow({ path, x: until, y: yTopic, side: 1 }, "");
  const [topic = "", group = ""] = use.name.split("/");
  const { delivered, lag, dead } = groupFigures(topic, group);
  const label = [rate(delivered), lag && `${lag} wait`, dead && `${dead} dead`].filter(Boolean);
  return h(
    "g.back",
    {},
    arrow({ path, x: from, y: yCell, side: -1, isBad: dead > 0 }, label.join(" · ")),
  );
}

/** @param {Declaration[]} uses @param {(cell: string) => number} portOf @returns {Block} */
function topicsDraw(uses, portOf) {
  const column = COLUMNS.topics;
  const topicOf = (/** @type {Declaration} */ use) => use.name.split("/")[0] ?? "";
  let bottom = 1 - GAP;
  const parts = [...new Set(uses.map(topicOf))].map((topic) => {
    const own = uses.filter((use) => topicOf(use) === topic);
    const ports = own.map((use) => portOf(use.cell));
    const top = Math.max(bottom + GAP, Math.min(...ports) - 19);
    const detail = own.find((use) => use.kind === "topic")?.detail;
    bottom = top + Math.max(HEAD, 20 + own.length * 18);
    return [
      own.map((use, i) => topicArrow(use, ports[i] ?? 0, top + 19 + i * 18)),
      h(
        "g.topic",
        {},
        frame(column, top, bottom),
        h("text.name", { x: column.x + PAD, y: top + 25 }, cut(topic, 20)),
        h("text.dim", { x: column.x + PAD, y: top + 45 }, "topic", detail && ` · ${detail}`),
      ),
    ];
  });
  return { top: 1, bottom, parts };
}

/** The calls of one cell of the application to another, as a bow on their right.
 * @param {string[]} cells @param {(cell: string) => number} portOf */
function callsDraw(cells, portOf) {
  const x = right(COLUMNS.cells);
  return cells.flatMap((cell) => {
    const flows = loadsOf([cell]).flatMap((load) => [...load.callers]);
    return cells.map((caller) => {
      const own = flows.filter(([name]) => name.split("@")[0] === caller).map(([, it]) => it);
      if (caller === cell || !own.length) return false;
      const [from, y] = [portOf(caller), portOf(cell)];
      const path = `M${x} ${from}C${x + 80} ${from} ${x + 80} ${y} ${x + 6} ${y}`;
      const isBad = own.some((flow) => flow.errors > 0);
      return arrow({ path, x, y, side: -1, isBad }, rate(own.reduce((n, it) => n + it.calls, 0)));
    });
  });
}

/** @param {Release} release */
export function picture({ app, deployments, declarations }) {
  const of = (/** @type {string} */ cell, /** @type {string[]} */ ...kinds) =>
    declarations.filter((it) => it.cell === cell && kinds.includes(it.kind));
  // A request enters at the top left.
  const ordered = [...deployments].sort(
    (a, b) => of(b.cell, "route").length - of(a.cell, "route").length,
  );
  /** @type {Map<string, { box: Block, used: number }>} */
  const placed = new Map();
  let top = 1;
  const bands = ordered.map((deployment) => {
    const { cell } = deployment;
    const box = cellDraw(
      deployment,
      [...of(cell, "table"), ...of(cell, "index", "bucket", "job")],
      top,
    );
    const routes = of(cell, "route").length > 0 && routesDraw(cell, of(cell, "route"), top);
    placed.set(cell, { box, used: 0 });
    top = Math.max(box.bottom, routes ? routes.bottom : 0) + GAP;
    return [routes && routes.parts, box.parts];
  });
  // The next free place on the right side of a cell's box.
  const portOf = (/** @type {string} */ cell) => {
    const it = placed.get(cell);
    return it ? Math.min(it.box.top + 19 + it.used++ * 22, it.box.bottom - 8) : 0;
  };
  const cells = ordered.map(({ cell }) => cell);
  const topics = topicsDraw(
    cells.flatMap((cell) => of(cell, "topic", "group")),
    portOf,
  );
  const height = Math.max(top - GAP, topics.bottom) + 1;
  return scroller(
    `Picture of ${app}`,
    h(
      "svg.graph",
      { viewBox: `0 0 ${WIDTH} ${height}` },
      h("g", {}, bands),
      h("g", {}, topics.parts),
      h("g", {}, callsDraw(cells, portOf)),
    ),
  );
}
