// crowd.mjs EDITS ROUNDS URL...: 20 clients and C edit one text. Each round prints a line when it
// begins, and ends after a line of input. The story makes a fault in between.
import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { close, connect, edit, get, text, until, user } from "./client.mjs";

/** @import { WebsocketProvider } from "y-websocket" */

const CLIENTS = 20;
const [edits = 0, rounds = 0] = process.argv.slice(2, 4).map(Number);
const urls = process.argv.slice(4);
const key = user("ada", "presenter");
const door = (/** @type {number} */ i) => urls[i % urls.length] ?? "";
const join = (/** @type {number} */ i) => connect(`${door(i)}/collab/deck`, "crowd", key);
const clients = Array.from({ length: CLIENTS }, (_, i) => join(i));
const input = createInterface({ input: process.stdin });

// Each insert is a character of its own, of two units. So the text shows a loss, and a repeat.
/** @type {Set<string>} */
const expected = new Set();
const count = { inserts: 0, deletes: 0, ofC: 0, disconnects: 0, faults: 0 };

function character() {
  const made = String.fromCodePoint(0x20000 + count.inserts++);

  expected.add(made);
  return made;
}

/** Type a word at any place, and perhaps take its end back. @param {WebsocketProvider} client */
function type(client) {
  const title = client.doc.getText("title");
  let at = 2 * randomInt(title.length / 2 + 1);
  let last = "";

  for (let n = randomInt(1, 12); n > 0; n--, at += 2) title.insert(at, (last = character()));
  if (randomInt(2)) return;
  title.delete(at - 2, 2);
  expected.delete(last);
  count.deletes++;
}

/** @param {WebsocketProvider} client @param {() => boolean} goesOn */
async function person(client, goesOn) {
  while (goesOn()) {
    type(client);
    if (randomInt(50) === 0) {
      client.disconnect();
      type(client);
      client.connect();
      count.disconnects++;
    }
    await sleep(randomInt(250));
  }
}

/** The program may die too. It then gets the same order again. @param {() => boolean} goesOn */
async function program(goesOn) {
  while (goesOn()) {
    const order = { id: "crowd", verb: "title", text: character(), key: String(count.ofC++) };

    await until(async () => (await edit(door(randomInt(3)), order).catch(() => 0)) === 204, 120);
    await sleep(100);
  }
}

/** @param {WebsocketProvider[]} all */
async function agree(all) {
  await until(
    () => all.every((it) => it.synced && it.doc.getText("title").length === 2 * expected.size),
    180,
  );
  const [result = "", ...others] = new Set(all.map((it) => text(it)));

  assert.equal(others.length, 0, "the clients differ");
  assert.deepEqual(new Set(result), expected);
  for (const url of urls) assert.deepEqual(await get(`${url}/decks/crowd`), { text: result });
}

input.on("line", () => count.faults++);
await until(() => clients.every((it) => it.synced));
for (let round = 1; round <= rounds; round++) {
  const hasEdits = () => count.inserts + count.deletes < (edits * round) / rounds;
  const writers = clients.map((it) => person(it, hasEdits));
  const programs = [...urls, ...urls].map(() => program(() => hasEdits() || count.faults < round));

  console.log(`round ${round}`);
  await Promise.all([...writers, ...programs]);
  await until(() => clients.every((it) => it.synced), 120);
}
await agree(clients);

// No client is left that could send a lost edit again.
clients.forEach(close);
console.log("left");
await until(() => count.faults > rounds);
const newcomers = urls.map((_, i) => join(i));
await agree(newcomers);
newcomers.forEach(close);
input.close();
console.log(JSON.stringify(count));
