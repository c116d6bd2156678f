// A stream lasts as long as its caller stays, and a long poll until there is news.
// Their time is no latency.
import { ask } from "./feed.js";

/** @typedef {{ full_name: string, client_streams: boolean, server_streams: boolean }} Method */
/** @typedef {{ cell: string, method: string, path: string, handler: string }} Route */

/** @type {Set<string>} The full names of such methods. */
const waiting = new Set();
/** @type {Map<string, number>} When each "CELL VERSION" told its methods, or failed to. */
const described = new Map();
// A build changes the methods of a cell, but not its version.
const DESCRIBED_MS = 60_000;

/** @param {string[]} methods that wait, though they do not stream */
export function waitsAdd(methods) {
  for (const method of methods) waiting.add(method);
}

/** Learn the streams of a cell that runs at PLACE. Returns whether they are known.
 * @param {string} place @param {string} version */
export function streamsLearn(place, version) {
  const id = `${place.split("@")[0]} ${version}`;
  if (Date.now() - (described.get(id) ?? 0) < DESCRIBED_MS) return true;
  const { docs, error } = ask("describe", { cell: place }, 30);
  const [schema] = /** @type {{ services: { methods: Method[] }[] }[]} */ (docs);
  if (!schema && !error) return described.has(id);
  for (const method of schema?.services.flatMap((service) => service.methods) ?? [])
    if (method.client_streams || method.server_streams) waiting.add(method.full_name);
  described.set(id, Date.now());
  return true;
}

export const waits = (/** @type {string} */ method) => waiting.has(method);

/** The routes of this node's front door. Ask only while that runs. @param {number} every */
export const routes = (every) =>
  /** @type {{ routes: Route[] } | undefined} */ (ask("routes", {}, every).docs[0])?.routes ?? [];

/** @param {Route[]} all @param {string} cell @param {string} route such as "GET /news" */
export const routeWaits = (all, cell, route) =>
  all.some((it) => it.cell === cell && `${it.method} ${it.path}` === route && waits(it.handler));
