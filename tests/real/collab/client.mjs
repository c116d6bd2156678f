// Unchanged y-websocket clients of tests/integration/collab/talks.c.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import NodeSocket from "ws";
import { WebsocketProvider } from "y-websocket";
import * as Y from "yjs";

const WebSocketPolyfill = /** @type {typeof WebSocket} */ (/** @type {unknown} */ (NodeSocket));

process.setMaxListeners(0);

/** @param {string[]} words */
export function cell(...words) {
  return execFileSync("cell", words, { encoding: "utf8", stdio: "pipe" }).trim();
}

/** Add a user, and return a key. @param {string} name @param {string[]} roles */
export function user(name, ...roles) {
  cell("auth", "add", "--no-password", name, ...roles);
  return cell("auth", "key", name);
}

/** @param {() => unknown} holds */
export async function until(holds, seconds = 60) {
  const end = Date.now() + seconds * 1000;

  while (!(await holds())) {
    assert(Date.now() < end, `it never held: ${holds.toString()}`);
    await sleep(20);
  }
}

/** @param {string} url @param {Record<string, string>} form */
export async function logIn(url, form) {
  const reply = await fetch(`${url}/auth/token`, {
    method: "POST",
    body: new URLSearchParams(form),
  });

  assert.equal(reply.status, 200);
  const tokens = /** @type {unknown} */ (await reply.json());

  return /** @type {{ access_token: string, refresh_token: string }} */ (tokens);
}

/** @param {string} url @param {string} id @param {string} [key] */
export function connect(url, id, key, doc = new Y.Doc()) {
  return new WebsocketProvider(url.replace("http", "ws"), id, doc, {
    WebSocketPolyfill,
    protocols: key ? ["bearer", key] : [],
    // Otherwise the clients of one process would agree without a server.
    disableBc: true,
  });
}

/** @param {WebsocketProvider} client */
export function close(client) {
  client.destroy();
  client.doc.destroy();
}

/** @param {WebsocketProvider} client */
export function text(client, member = "title") {
  return client.doc.getText(member).toJSON();
}

/** Let C edit, and return the status. @param {string} url @param {object} order */
export async function edit(url, order) {
  const headers = { "content-type": "application/json" };
  const reply = await fetch(`${url}/edit`, {
    method: "POST",
    headers,
    body: JSON.stringify(order),
  });

  await reply.text();
  return reply.status;
}

/** @param {string} url @returns {Promise<unknown>} */
export async function get(url) {
  return (await fetch(url)).json();
}
