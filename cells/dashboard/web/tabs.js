// The pages that have something to show. A page keeps its tab once it has had one.
import { ask } from "./feed.js";
import { nodes, runs } from "./nodes.js";

/** @typedef {{ page?: string, title: string, rows: string, columns: string, plots?: string, money?: string, waits?: string, needs?: string, anywhere?: boolean, several?: boolean, every?: number }} View */

// Seconds between two looks at a page that is empty.
const EMPTY_EVERY = 5;
const used = new Set(["logs", "mesh"]);

/** The first cell that VIEW needs, and that does not run. @param {View} view */
export const absentOf = (view) => view.needs?.split(" ").find((it) => !runs(it, view.anywhere));

/** A failure has to be seen, too. @param {string} name @param {View} view */
function hasContent(name, view) {
  if (absentOf(view) || (view.several && nodes.size < 2)) return false;
  // It needs no cell, so it is about the node itself.
  if (!view.needs) return true;
  const { docs, error } = ask(name, {}, EMPTY_EVERY);
  return !!error || !!(/** @type {Record<string, unknown[]>[]} */ (docs)[0]?.[view.rows]?.length);
}

/** All pages in the order of their tabs. @param {Record<string, View>} views
 * @returns {{ name: string, label: string, isUsed: boolean }[]} */
export function pages(views) {
  /** @type {Set<string>} */
  const declared = new Set();
  for (const [name, view] of Object.entries(views)) {
    if (!view.page || view.page === "cell") continue;
    if (!used.has(view.page) && hasContent(name, view)) used.add(view.page);
    if (view.page !== "tables" && view.page !== "Doctor") declared.add(view.page);
  }
  /** @type {(page: string) => void} */
  const listCheck = (page) => {
    const [rows] = /** @type {unknown[][]} */ (
      used.has(page) ? [] : ask(page, {}, EMPTY_EVERY).docs
    );
    if (rows?.length) used.add(page);
  };
  if (runs("celldb")) listCheck("tables");
  listCheck("traces");
  return ["tables", ...[...declared].sort(), "traces", "logs", "mesh", "Doctor"].map((name) => ({
    name,
    label: name.charAt(0).toUpperCase() + name.slice(1),
    isUsed: used.has(name),
  }));
}
