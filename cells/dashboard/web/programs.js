// The user's programs: applications, and cells that are built or deployed alone.
import { ask } from "./feed.js";
import { nodes, runs } from "./nodes.js";
import { routes } from "./waits.js";

/** @import { Declaration, Release } from "./app.js" */
/** @typedef {{ app: string, cells: string[], isAlone?: boolean }} Program */
/** @typedef {Record<string, string>} Row */

/** @type {Program[]} They stay while an autoscaler starts anew. */
let applications = [];

/** The list KEY of a VIEW; empty unless the cell that it asks runs here.
 * @param {string} view @param {string} key @param {string} cell @returns {Row[]} */
function rowsOf(view, key, cell) {
  const doc = runs(cell) ? ask(view, {}, 5).docs[0] : undefined;
  const rows = key ? /** @type {Record<string, unknown> | undefined} */ (doc)?.[key] : doc;
  return /** @type {Row[] | undefined} */ (rows) ?? [];
}

const instances = (/** @type {string} */ cell) =>
  [...nodes.values()].reduce((n, node) => n + (node.old ? 0 : (node.cells[cell] ?? 0)), 0);

/** Applications come first, and then the cells that run.
 * @returns {Program[] | undefined} undefined until the first answers have come */
export function programs() {
  const known = ask("cells", {}, 5);
  const apps = runs("autoscaler", true) ? ask("apps", {}, 5) : undefined;
  const [listing] = /** @type {{ cells: { cell: string, of_user: boolean }[] }[]} */ (known.docs);
  applications =
    /** @type {{ apps: Program[] } | undefined} */ (apps?.docs[0])?.apps ?? applications;
  const hasCome = (/** @type {typeof known} */ answer) => answer.at > 0 || answer.error !== "";
  if (!applications.length && (!nodes.size || !hasCome(known) || (apps && !hasCome(apps))))
    return undefined;
  const alone = (listing?.cells ?? [])
    .filter(({ cell, of_user }) => of_user && !applications.some((it) => it.cells.includes(cell)))
    .map(({ cell }) => ({ app: cell, cells: [cell], isAlone: true }))
    .sort((a, b) => Number(!instances(a.app)) - Number(!instances(b.app)));
  return [...applications, ...alone];
}

/** What this node's cells have of CELL, in the form of an application's release.
 * @param {string} cell @returns {Release} */
export function releaseOfCell(cell) {
  /** @type {(kind: string, names: (string | undefined)[]) => Declaration[]} */
  const declare = (kind, names) => names.map((name = "") => ({ cell, kind, name, detail: "" }));
  /** @type {(view: string, key: string, keeper: string, column: string) => Row[]} */
  const own = (view, key, keeper, column) =>
    rowsOf(view, key, keeper).filter((row) => row[column]?.split("/")[0] === cell);
  const doors = runs("http") ? routes(5).filter((it) => it.cell === cell) : [];
  // Cell keeps its own tables, such as the outbox, beside those of the program.
  const tables = own("tables", "", "celldb", "store").filter(
    (it) => !it["name"]?.startsWith("cell_"),
  );
  const declarations = [
    declare(
      "route",
      doors.map((it) => `${it.method} ${it.path}`),
    ),
    declare(
      "table",
      tables.map((it) => it["name"]),
    ),
    declare(
      "index",
      own("indexes", "indexes", "search", "store").map((it) => it["table"]),
    ),
    declare(
      "bucket",
      own("buckets", "buckets", "blob", "program").map((it) => it["name"]),
    ),
    declare(
      "job",
      own("jobs", "jobs", "jobs", "job").map((it) => it["job"]?.slice(cell.length + 1)),
    ),
    declare(
      "topic",
      own("topics", "topics", "stream", "program").map((it) => it["name"]),
    ),
    declare(
      "group",
      own("groups", "groups", "stream", "cell").map((it) => `${it["topic"]}/${it["group"]}`),
    ),
  ].flat();
  const ready = instances(cell);
  const state = ready ? "running" : "not running";
  const deployments = [{ cell, ready, count: Math.max(1, ready) }];
  return {
    app: cell,
    release: 0,
    env: "",
    host: "",
    state,
    deployments,
    declarations,
    settings: [],
  };
}
