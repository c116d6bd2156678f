// The pages. Each is a function of the address and of the last answers, and is drawn anew often.
import { picture } from "./app.js";
import { badge, card, dated, h, money, patch, percent } from "./dom.js";
import { rate, size, table, text, time, to } from "./dom.js";
import { ask, poll, run } from "./feed.js";
import { age, graph, plots, series } from "./graph.js";
import { UNKNOWN, update } from "./mesh.js";
import { nodes, runs } from "./nodes.js";
import { programs, releaseOfCell } from "./programs.js";
import { absentOf, pages } from "./tabs.js";
import { waitsAdd } from "./waits.js";

/** @import { Kid } from "./dom.js" */
/** @import { Release } from "./app.js" */
/** @import { Answer, Values } from "./feed.js" */
/** @import { Program } from "./programs.js" */
/** @import { View } from "./tabs.js" */
/** @typedef {Record<string, unknown>} Row */
/** @typedef {{ name: string, comment: string, request: string }} Method */
/** @typedef {{ name: string, type: string, label: string, comment: string }} Field */
/** @typedef {{ services: { name: string, methods: Method[] }[], messages: { name: string, fields: Field[] }[] }} Schema */
/** @typedef {{ name: string, cell: string, node: string, depth: number, start_ns: string, duration_ns: number, status: string, http_status: number }} Span */

const ROWS_MAX = 100;
const CRASHES_MAX = 5;
/** @type {Values} What the user has typed or chosen on this page. */
let typed = {};
/** @type {Map<string, Answer>} Answers to this page's forms. */
const replies = new Map();

const link = (/** @type {string} */ label, /** @type {string[]} */ ...parts) =>
  h("a", { href: to(...parts) }, label);
const trouble = (/** @type {string} */ error) =>
  error && h("pre.trouble", { role: "alert" }, error);
const clock = (/** @type {unknown} */ ns) => new Date(Number(ns) / 1e6).toLocaleTimeString("en-GB");

/** @param {string} name @param {Values} values @param {string} id */
async function submit(name, values, id) {
  replies.set(id, await run(name, values));
  draw();
}

/** @param {string} id @param {string} label @param {string} hint */
function input(id, label, hint = "") {
  const oninput = (/** @type {{ target: HTMLInputElement }} */ event) => {
    typed[id] = event.target.value;
    draw();
  };
  return h(
    "label",
    {},
    h("span.dim", {}, label),
    h("input", { id, oninput, placeholder: hint, autocomplete: "off" }),
  );
}

/** @param {string} verb @param {boolean} disabled @param {() => unknown} act @param {Kid[]} kids */
function form(verb, disabled, act, ...kids) {
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    act();
  };
  return h("form", { onsubmit }, kids, h("button", { disabled }, verb));
}

/** A member's name decides how it looks. "a.b" is within a member. @param {Row} row @param {string} key */
function member(row, key) {
  const value = key
    .split(".")
    .reduce((/** @type {unknown} */ at, part) => /** @type {Row | null} */ (at)?.[part], row);
  if (value === undefined || value === null || value === "") return "";
  if (key === "cell") return link(text(value), "cell", text(value));
  // A client with ids of 64 bits puts zeros before them.
  if (key === "trace")
    return link(
      text(value).slice(0, text(value).startsWith("00000000") ? 32 : 12),
      "traces",
      text(value),
    );
  if (key === "preview") return h("code", {}, text(value));
  if (/^(state|verdict|outcome|level)$/.test(key)) return badge(text(value));
  if (/^(at|start)_ns$/.test(key)) return clock(value);
  if (key === "created_us") return dated(new Date(Number(value) / 1e3));
  if (/^(date|time)$/.test(key)) return dated(new Date(text(value))) || text(value);
  if (key.endsWith("bytes")) return size(Number(value));
  const unit = { _ns: 1e9, _us: 1e6, _ms: 1e3 }[key.slice(-3)];
  return unit
    ? time(Number(value) / unit)
    : typeof value === "boolean"
      ? value
        ? "yes"
        : "no"
      : text(value);
}

const titleOf = (/** @type {string} */ key) =>
  key.replace(/.*\.|^is_|_(.s|bytes)$/g, "").replaceAll("_", " ");

/** @param {unknown} rows @param {string} columns @param {string} amounts those that are money */
function list(rows, columns, amounts = "") {
  const keys = columns.split(" ");
  const show = (/** @type {Row} */ row, /** @type {string} */ key) =>
    amounts.split(" ").includes(key) ? money(row[key], text(row["currency"])) : member(row, key);
  return table(
    keys.map(titleOf),
    /** @type {Row[]} */ (rows ?? []).map((row) => keys.map((key) => show(row, key))),
  );
}

/** The plots of a ROW. Its first column names them. @param {View} view @param {Row} row */
function rowPlots(view, row) {
  const name = text(row[view.columns.split(" ")[0] ?? ""]);
  const parts = view.plots?.split(" ").map((key) => {
    const values = /** @type {number[]} */ (row[key] ?? []);
    const format = (/** @type {number} */ n) =>
      text(member({ [key]: Number(n.toPrecision(4)) }, key));
    return values.length > 0 && series(`${name} ${titleOf(key)}`, values, format);
  });
  return parts && h("div.plots", {}, parts);
}

/** The lists that cells declare for PAGE. @param {string} page @param {string} [cell] */
function declared(page, cell) {
  return Object.entries(views)
    .filter(([, view]) => view.page === page)
    .map(([name, view]) => {
      const absent = absentOf(view);
      // Most programs use only one engine for their tables.
      if (absent && (cell || page === "tables")) return false;
      if (absent) return card(view.title, h("p.dim", {}, `The cell ${absent} does not run here.`));
      const { docs, error } = ask(name, { cell }, view.every ?? 0.7);
      const rows = /** @type {Record<string, Row[]> | undefined} */ (docs[0])?.[view.rows];
      const isOld = error && rows;
      return (
        (!cell || !!rows?.length) &&
        card(
          `${view.title}${isOld ? " (old)" : ""}`,
          trouble(error),
          rows?.map((row) => rowPlots(view, row)),
          list(rows, view.columns, view.money),
        )
      );
    });
}

/** @param {(cell: string, node: string) => boolean} isWanted */
function cellTable(isWanted) {
  const all = [...nodes.values()].flatMap((node) =>
    Object.keys(node.cells)
      .filter((cell) => isWanted(cell, node.node))
      .map((cell) => ({ cell, node })),
  );
  const rows = all.slice(0, ROWS_MAX).map(({ cell, node }) => {
    const load = node.loads.get(cell);
    const { calls, errors, p99, cpu, memory } = load ?? UNKNOWN;
    return [
      link(cell, "cell", cell),
      node.node,
      badge(node.old ? age(node) : node.state),
      load?.version.slice(0, 19),
      rate(calls),
      rate(errors),
      time(p99),
      percent(cpu),
      size(memory),
    ];
  });
  return [
    table("cell node figures version calls errors p99 CPU memory".split(" "), rows),
    all.length > ROWS_MAX &&
      h("p.dim", {}, `${ROWS_MAX} of ${all.length} rows. The filter finds the others.`),
  ];
}

/** @param {Program} program @returns {{ release?: Release | undefined, error: string }} */
function releaseOf({ app, isAlone }) {
  if (isAlone) return { release: releaseOfCell(app), error: "" };
  if (!runs("autoscaler", true)) return { error: "No autoscaler runs." };
  const { docs, error } = ask("app", { app }, 2);
  return { release: /** @type {Release[]} */ (docs)[0], error };
}

/** @param {Program | undefined} program */
function appPage(program) {
  if (!program) return h("p.dim", {}, "The mesh has no such program.");
  const { release, error } = releaseOf(program);
  if (!release) return trouble(error);
  const place = [release.env && ` in ${release.env}`, release.host && ` at ${release.host}`];
  const hasRoutes = release.declarations.some(({ kind }) => kind === "route");
  const door = hasRoutes && !release.host && runs("http") ? ask("address", {}, 30).docs[0] : {};
  const [url] = /** @type {{ urls?: string[] } | undefined} */ (door)?.urls ?? [];
  return [
    h("div", {}, url && h("p.dim.address", {}, "It serves at ", h("code", {}, url))),
    hasRoutes ? plots(`app/${program.app}`, "Requests") : plots(`calls/${program.app}`),
    card(
      program.isAlone ? "Routes, data and topics" : `Release ${release.release}${place.join("")}`,
      h("span.corner", {}, badge(release.state)),
      trouble(error),
      // A phone has no room for the picture.
      innerWidth < 700 ? list(release.declarations, "cell kind name") : picture(release),
    ),
    release.settings.length > 0 && card("Settings", list(release.settings, "cell setting value")),
    program.isAlone && [crashes(program.app), logs({ cell: program.app })],
  ];
}

/** @param {string[]} own the cells of the user */
function meshPage(own) {
  const all = [...nodes.values()];
  const isLarge = all.length > 8 || all.flatMap((node) => Object.keys(node.cells)).length > 100;
  const shape = typed["shape"] ?? (isLarge || innerWidth < 700 ? "table" : "graph");
  const other = shape === "graph" ? "table" : "graph";
  const flip = () => {
    typed["shape"] = other;
    draw();
  };
  const showsAll = !own.length || !!typed["all"];
  const widen = () => {
    typed["all"] = showsAll ? "" : "yes";
    draw();
  };
  return [
    plots(""),
    card(
      "Nodes and cells",
      h(
        "div.corner",
        {},
        shape === "graph" &&
          own.length > 0 &&
          h("button", { onclick: widen }, showsAll ? "Show only my calls" : "Show all calls"),
        " ",
        h("button", { onclick: flip }, `Show as ${other}`),
      ),
      shape === "graph"
        ? graph(showsAll ? undefined : own)
        : [
            input("filter", "Filter", "cell or node"),
            cellTable((cell, node) => `${cell}@${node}`.includes(typed["filter"] ?? "")),
          ],
      trouble([...new Set(all.map((node) => node.old))].filter(Boolean).slice(0, 5).join("\n")),
    ),
  ];
}

/** @param {Values} values */
function logs(values) {
  const { docs, error } = ask("logs", { ...values, text: typed["grep"] }, 2);
  const rows = /** @type {Row[]} */ (docs)
    .slice(-ROWS_MAX)
    .reverse()
    .map((line) => {
      const [, words = "", trace] =
        /^(?:level=\S+ cell=\S+ )?(.*?)(?: trace=([0-9a-f]{32}))?$/s.exec(text(line["text"])) ?? [];
      return [
        clock(line["at_ns"]),
        member(line, "level"),
        member(line, "cell"),
        text(line["node"]),
        [h("code", {}, words, " "), member({ trace }, "trace")],
      ];
    });
  return card(
    "Log lines",
    input("grep", "Search"),
    trouble(error),
    table(["time", "level", "cell", "node", "text"], rows),
  );
}

/** The crashes that the log still has; nothing if there are none. @param {string} cell */
function crashes(cell) {
  const { docs } = ask("logs", { cell, text: "sub=crash event=crashed " }, 5);
  const rows = /** @type {Row[]} */ (docs)
    .slice(-CRASHES_MAX)
    .reverse()
    .map((line) => {
      const pairs = text(line["text"]).matchAll(/(\w+)=(?:"((?:[^"\\]|\\.)*)"|(\S*))/g);
      const said = Object.fromEntries([...pairs].map(([, key, a, b]) => [key ?? "", a ?? b]));
      const stack = [...text(said["stack"]).split(" < "), text(said["hint"])].join("\n").trim();
      return [
        clock(line["at_ns"]),
        text(line["node"]),
        text(said["reason"]),
        text(said["method"]),
        [
          h("strong", {}, text(said["function"])),
          " ",
          text(said["at"]),
          h("br", {}),
          h("code", {}, stack),
        ],
      ];
    });
  const columns = ["time", "node", "reason", "method", "place"];
  return h("div", {}, rows.length > 0 && card("Crashes", table(columns, rows)));
}

/** @param {string} cell @param {Schema} schema @param {string} service @param {Method} method */
function methodForm(cell, schema, service, method) {
  const id = `${service}/${method.name}`;
  const fields = schema.messages.find((message) => message.name === method.request)?.fields ?? [];
  // cell call checks the request, and says which field is wrong.
  const request = () =>
    fields.flatMap(({ name, type, label }) => {
      const value = typed[`${id}.${name}`];
      const isText =
        !/repeated|map/.test(label) &&
        (/^(string|bytes)$/.test(type) || /^[A-Z_]+$/.test(value ?? ""));
      return value ? [`"${name}":${isText ? JSON.stringify(value) : value}`] : [];
    });
  const reply = replies.get(id);
  return h(
    "details",
    {},
    h("summary", {}, h("strong", {}, method.name), " ", h("span.dim", {}, method.comment)),
    form(
      write ? "Call" : "Calls need --write",
      !write,
      () => submit("call", { cell, method: id, stdin: `{${request().join()}}` }, id),
      fields.map((field) =>
        input(
          `${id}.${field.name}`,
          field.name,
          `${field.label.replace("singular", "")} ${field.type}`.trim(),
        ),
      ),
    ),
    h(
      "div",
      { role: "status" },
      reply && [
        trouble(reply.error),
        reply.docs.slice(0, ROWS_MAX).map((doc) => h("pre", {}, JSON.stringify(doc, null, 2))),
      ],
    ),
  );
}

/** @param {string} cell */
function cellPage(cell) {
  // Name a node where it runs. A bare name could start one more instance here.
  const node = [...nodes.values()].find((it) => it.cells[cell] && it.state === "alive");
  const place = node?.here ? cell : `${cell}@${node?.node ?? ""}`;
  const schema = /** @type {Schema | undefined} */ (
    node && ask("describe", { cell: place }, 30).docs[0]
  );
  const methods = schema?.services.map(({ name, methods }) =>
    methods.map((method) => methodForm(place, schema, name, method)),
  );
  return [
    crashes(cell),
    plots(cell),
    card(
      "Load",
      cellTable((name) => name === cell),
    ),
    h("div", {}, declared("cell", cell)),
    card("Methods", methods),
    logs({ cell }),
  ];
}

/** @param {string} [trace] */
function tracePage(trace) {
  const { docs, error } = trace ? ask("trace", { trace }, 5) : ask("traces", {}, 3);
  if (!trace)
    return card(
      "Recent traces",
      h("p.dim", {}, "trace-sample in node.conf starts traces."),
      trouble(error),
      list(docs[0], "trace start_ns name cell node spans failed duration_ns"),
    );
  const { spans, missing } = /** @type {{ spans: Span[], missing: Row[] }} */ (
    docs[0] ?? { spans: [], missing: [] }
  );
  const start = Math.min(...spans.map((span) => Number(span.start_ns)));
  const whole = Math.max(
    1,
    ...spans.map((span) => Number(span.start_ns) - start + span.duration_ns),
  );
  const rows = spans.map((span) => [
    h("span.step", { title: span.name }, "\u2003".repeat(span.depth) + span.name),
    link(span.cell, "cell", span.cell),
    span.node,
    badge(span.http_status ? text(span.http_status) : span.status),
    time(span.duration_ns / 1e9),
    h(
      "svg.bar",
      { role: "img", "aria-label": `starts after ${time((Number(span.start_ns) - start) / 1e9)}` },
      h(span.status === "OK" ? "rect" : "rect.bad", {
        x: `${((Number(span.start_ns) - start) / whole) * 100}%`,
        width: `${Math.max(0.5, (span.duration_ns / whole) * 100)}%`,
        height: 12,
        rx: 3,
      }),
    ),
  ]);
  return [
    card(
      "Spans",
      trouble(error),
      table(["span", "cell", "node", "status", "took", "timeline"], rows),
    ),
    missing.length > 0 && card("Nodes that are missing", list(missing, "node reason")),
    logs({ trace }),
  ];
}

/** @param {string[]} own the cells of the user @param {string} [store] @param {string} [name] */
function tablePage(own, store, name) {
  if (!runs("celldb")) return h("p.dim", {}, "The cell celldb does not run on this node.");
  if (!store || !name) {
    const { docs, error } = ask("tables", {}, 3);
    const all = /** @type {Row[]} */ (docs[0] ?? []);
    const isOwn = (/** @type {Row} */ row) =>
      !text(row["name"]).startsWith("cell_") &&
      (!!row["shared"] || own.includes(text(row["store"])));
    const tableOf = (/** @type {Row[]} */ rows) =>
      table(
        ["table", "store", "mode", "rows"],
        rows.map((row) => [
          link(text(row["name"]), "tables", text(row["store"]), text(row["name"])),
          text(row["store"]),
          text(row["mode"]),
          text(row["rows"]),
        ]),
      );
    const others = all.filter((row) => !isOwn(row));
    return [
      card("Your tables on this node", trouble(error), tableOf(all.filter(isOwn))),
      others.length > 0 && card("Other tables", tableOf(others)),
    ];
  }
  const { docs, error } = replies.get("sql") ?? ask("rows", { table: `${store}/${name}` }, 3);
  const rows = /** @type {Row[]} */ (docs.slice(0, ROWS_MAX));
  return card(
    `The first ${ROWS_MAX} rows`,
    form(
      "Run",
      false,
      () => submit("sql", { store, stdin: typed["sql"] }, "sql"),
      input("sql", "Query", `SELECT count(*) FROM ${name}`),
    ),
    trouble(error),
    table(
      Object.keys(rows[0] ?? {}),
      rows.map((row) => Object.values(row).map(text)),
    ),
  );
}

/** @param {string} part of the address, which may be mistyped */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function draw() {
  const error = setup.error || update();
  const known = programs();
  const apps = known ?? [];
  const cells = apps.flatMap((it) => it.cells);
  const home = apps[0] ? to("app", apps[0].app) : to("mesh");
  const isHome = location.hash.length <= "#/".length;
  const address = isHome ? home : location.hash;
  const [page = "", ...args] = address.slice("#/".length).split("/").map(decoded);
  // The first answers say which page this is.
  const isLoading = !known && (isHome || page === "app");
  const own = new Map(
    Object.entries({
      app: () => appPage(apps.find(({ app }) => app === args[0])),
      mesh: () => meshPage(cells),
      cell: () => cellPage(args[0] ?? ""),
      traces: () => tracePage(args[0]),
      logs: () => logs({}),
      tables: () => [tablePage(cells, args[0], args[1]), !args[1] && declared("tables")].flat(),
    }),
  );
  const all = pages(views);
  const tabs = all.filter(({ name, isUsed }) => isUsed || name === page);
  const label =
    args.join(" / ") || (all.find(({ name }) => name === page)?.label ?? "No such page");
  const title = isLoading ? "Loading" : label;
  document.title = `${title} · Cell`;
  patch(document.body, [
    h(
      "header",
      {},
      h("strong.logo", {}, "Cell"),
      h(
        "nav",
        {},
        apps.map(({ app }) =>
          h(
            "a.program",
            { href: to("app", app), "aria-current": address === to("app", app) && "page" },
            app,
          ),
        ),
        tabs.map(({ name, label }) =>
          h("a", { href: to(name), "aria-current": !isLoading && name === page && "page" }, label),
        ),
      ),
      h("span.dim", {}, write ? "may write" : "read-only"),
    ),
    h(
      "main",
      { id: address, tabindex: -1 },
      h("h1", {}, title),
      h("div", {}, trouble(error)),
      !setup.error && !isLoading && (own.get(page)?.() ?? declared(page)),
    ),
  ]);
  poll(drawSoon);
}

let timer = 0;
function drawSoon() {
  timer ||= setTimeout(() => {
    timer = 0;
    draw();
  }, 40);
}

/** The key comes in the fragment, which no request carries. It leaves the address at once. */
function keyTake() {
  if (!location.hash.startsWith("#key=")) return false;
  sessionStorage.setItem("key", location.hash.slice("#key=".length));
  history.replaceState(null, "", "#/");
  return true;
}

keyTake();
const setup = await run("", {});
const { write, views } = /** @type {{ write: boolean, views: Record<string, View> }} */ (
  setup.error ? { write: false, views: {} } : setup.docs[0]
);
waitsAdd(Object.values(views).flatMap((view) => view.waits?.split(" ") ?? []));
addEventListener("hashchange", () => {
  if (keyTake()) location.reload();
  typed = {};
  replies.clear();
  draw();
  document.querySelector("main")?.focus({ preventScroll: true });
  scrollTo(0, 0);
});
setInterval(() => {
  if (!document.hidden) drawSoon();
}, 250);
draw();
