// node.mjs URL: rights, bad input and the typed functions, on one node.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { after, test } from "node:test";
import * as Y from "yjs";
import { cell, close, connect, edit, get, logIn, text, until, user } from "./client.mjs";

/** @import { WebsocketProvider } from "y-websocket" */

const url = process.argv[2] ?? "";
const ada = user("ada", "presenter");
const bob = user("bob", "attendee");
/** @type {WebsocketProvider[]} */
const clients = [];

after(() => {
  clients.forEach(close);
});

/** @param {string} path @param {string} id @param {string} [key] */
function begin(path, id, key) {
  const client = connect(url + path, id, key);

  clients.push(client);
  return client;
}

/** @param {string} path @param {string} id @param {string} [key] */
async function open(path, id, key) {
  const client = begin(path, id, key);

  await until(() => client.synced);
  return client;
}

/** @param {WebsocketProvider} client */
async function closeCode(client) {
  let code = 0;

  client.once("connection-close", (event) => (code = event?.code ?? -1));
  await until(() => code);
  return code;
}

test("a reader sees edits and is seen, but its own edit changes nothing", async () => {
  const writer = await open("/collab/deck", "a", ada);
  const reader = await open("/collab/deck", "a", bob);
  const viewer = get(`${url}/decks/a/slides/7`);

  writer.doc.getText("title").insert(0, "Tea");
  await until(() => text(reader) === "Tea");
  reader.doc.getText("title").delete(0, 1);
  reader.doc.getText("title").insert(0, "S");
  reader.awareness.setLocalStateField("slide", 7);
  assert.deepEqual(await viewer, { text: "bob" });
  reader.ws?.close();
  await closeCode(reader);
  await until(() => reader.synced);
  await edit(url, { id: "a", verb: "title", text: "!" });
  await until(() => text(writer) === "Tea!" && text(reader) === "Sea!");
  assert.deepEqual(await get(`${url}/decks/a`), { text: "Tea!" });
});

test("a broken update changes nothing, and all documents stay usable", async () => {
  const other = await open("/collab/deck", "team/other", ada);
  const source = new Y.Doc();

  await edit(url, { id: "b", verb: "title", text: "whole" });
  source.getText("title").insert(0, "broken");
  const update = Array.from(Y.encodeStateAsUpdate(source));
  for (const bytes of [update.slice(0, -3), update.with(-3, 255), [255, 255, 255, 127]]) {
    const sender = await open("/collab/deck", "b", ada);

    sender.ws?.send(Uint8Array.of(0, 2, bytes.length, ...bytes));
    assert.equal(await closeCode(sender), 4400);
  }
  assert.equal(text(await open("/collab/deck", "b", bob)), "whole");
  await edit(url, { id: "team/other", verb: "title", text: "fine" });
  await until(() => text(other) === "fine");
});

test("a user needs the role, and loses the socket with it", async () => {
  const key = user("eve");

  assert.equal(await closeCode(begin("/collab/deck", "c", key)), 4403);
  cell("auth", "grant", "eve", "presenter");
  const client = await open("/collab/deck", "c", key);
  cell("auth", "withdraw", "eve", "presenter");
  client.doc.getText("title").insert(0, "late");
  await until(() => !client.shouldConnect);
  assert.deepEqual(await get(`${url}/decks/c`), {});
});

test("a revocation ends the socket", async () => {
  const client = await open("/collab/deck", "c", user("joe", "presenter"));

  cell("auth", "disable", "joe");
  assert.equal(await closeCode(client), 4401);
});

test("a logout is final for the tokens of its login", async () => {
  const password = "correct horse";

  execFileSync("cell", ["-q", "auth", "add", "kim", "presenter"], { input: password });
  const tokens = await logIn(url, { grant_type: "password", username: "kim", password });
  const client = await open("/collab/deck", "c", tokens.access_token);
  const code = closeCode(client);
  const body = new URLSearchParams({ refresh_token: tokens.refresh_token });

  await fetch(`${url}/auth/logout`, { method: "POST", body });
  assert.equal(await code, 4401);
  assert(!client.shouldConnect);
});

test("the program's function decides, and may change its mind", async () => {
  const owner = await open("/collab/diary", "ada", ada);

  owner.doc.getText("body").insert(0, "Dear");
  assert.equal(await closeCode(begin("/collab/diary", "ada", bob)), 4403);
  assert.equal(await closeCode(begin("/collab/diary", "ada?id=bob", bob)), 4403);
  await edit(url, { id: "ada", verb: "label", text: "bob" });
  const guest = await open("/collab/diary", "ada", bob);
  await until(() => text(guest, "body") === "Dear");
  guest.doc.getText("body").delete(0, 1);
  await edit(url, { id: "ada", verb: "label", text: "" });
  await until(() => {
    owner.awareness.setLocalStateField("at", Date.now());
    return !guest.shouldConnect;
  });
  assert.equal(text(owner, "body"), "Dear");
});

test("a passing failure does not make a client give up", async () => {
  const client = begin("/collab/diary", "busy", ada);

  assert.equal(await closeCode(client), 4503);
  client.disconnect();
  assert.equal(await closeCode(begin("/collab/diary", "gone", ada)), 4404);
});

test("the last edits of a client that leaves are kept", async () => {
  const client = await open("/collab/deck", "d", ada);

  for (let i = 0; i < 1000; i++) client.doc.getText("title").insert(i, "x");
  close(client);
  const next = await open("/collab/deck", "d", bob);
  await until(() => text(next).length === 1000);
});

test("a message may be as large as a document, and a larger one is final", async () => {
  const writer = await open("/collab/deck", "large", ada);
  const reader = await open("/collab/deck", "large", bob);

  writer.doc.getText("title").insert(0, "x".repeat(6 << 20));
  await until(() => reader.doc.getText("title").length === 6 << 20);
  for (const mebibytes of [8.5, 10]) {
    const sender = await open("/collab/deck", "larger", ada);

    sender.doc.getText("title").insert(0, "x".repeat(mebibytes * 2 ** 20));
    assert.equal(await closeCode(sender), 4400);
  }
});

test("an encoded room is the document that C means", async () => {
  const id = "x/y 100% %2F";

  await edit(url, { id, verb: "title", text: "one" });
  assert.equal(text(await open("/collab/deck", encodeURIComponent(id), bob)), "one");
});

test("a browser gets the values of C in its own types", async () => {
  const { doc } = await open("/live/boards", "e");

  await edit(url, { id: "e", verb: "numbers" });
  await edit(url, { id: "e", verb: "tag", text: "😀" });
  await until(() => doc.getArray("tags").get(0) === "😀");
  assert.deepEqual(doc.getMap("board").toJSON(), {
    votes: 2 ** 32 - 1,
    big: 2n ** 60n + 1n,
    ratio: 0.1,
    done: true,
    mood: 1,
  });
});

/** Wait until the server has it. @param {string} id @param {(doc: Y.Doc) => void} change */
async function boardWith(id, change) {
  const client = await open("/live/boards", id);
  const witness = await open("/live/boards", id);

  change(client.doc);
  client.doc.getMap("test").set("sent", true);
  await until(() => witness.doc.getMap("test").size);
  return client;
}

test("C reads values of other types as absent", async () => {
  const values = { label: new Y.Map(), votes: -1, big: 1e20, ratio: 2, done: "yes", mood: 0.5 };
  const client = await boardWith("f", (doc) => {
    for (const [key, value] of Object.entries(values)) doc.getMap("board").set(key, value);
    doc.getArray("tags").push(["a\0", 7, { b: [] }]);
    doc.getText("body").insert(0, "\0😀b", { bold: true });
  });

  assert.deepEqual(await get(`${url}/boards/f`), {
    body: "\ufffd😀b",
    ratio: 2,
    tags: ["a\ufffd", "", ""],
  });
  assert.match(cell("collab", "show", "talks/board/f"), /"done": ?"yes"/);
  await edit(url, { id: "f", verb: "insert", at: 7, text: "a" });
  await until(() => text(client, "body") === "\0😀ab");
});

test("C does not guess positions among other content", async () => {
  await boardWith("g", (doc) => {
    doc.getText("tags").insert(0, "😀");
    doc.getText("board").insert(0, "😀");
    doc.getText("body").insertEmbed(0, { image: "tea.png" });
  });
  assert.equal(await edit(url, { id: "g", verb: "append", text: "ab" }), 204);
  assert.equal(await edit(url, { id: "g", verb: "delete", len: 1 }), 400);
  assert.equal(await edit(url, { id: "g", verb: "tag", at: 1 }), 400);
  assert.deepEqual(await get(`${url}/boards/g`), { body: "ab" });
});

test("presence that nests deeply does not hide the others", async () => {
  const deep = await open("/collab/deck", "h", ada);
  const plain = await open("/collab/deck", "h", ada);

  deep.awareness.setLocalStateField("slide", JSON.parse("[".repeat(2040) + "]".repeat(2040)));
  deep.doc.getText("title").insert(0, "sent");
  await until(() => text(plain));
  plain.awareness.setLocalStateField("slide", 2);
  assert.deepEqual(await get(`${url}/decks/h/slides/2`), { text: "ada" });
});

test("presence with half an emoji reaches the others, and C", async () => {
  const cut = await open("/collab/deck", "cut", ada);
  const other = await open("/collab/deck", "cut", bob);
  const state = { name: "😀".slice(0, 1), slide: 3 };

  cut.awareness.setLocalState(state);
  await until(() => other.awareness.states.get(cut.doc.clientID)?.["slide"], 10);
  assert.deepEqual(other.awareness.states.get(cut.doc.clientID), state);
  assert.deepEqual(await get(`${url}/decks/cut/slides/3`), { text: "ada" });
});

test("with the manual's lines, a client that connects again sees an idle peer", async () => {
  const idle = await open("/collab/deck", "idle", ada);
  const provider = await open("/collab/deck", "idle", bob);
  const sees = () => provider.awareness.states.has(idle.doc.clientID);

  provider.on("status", () => {
    const { meta, states, clientID } = provider.awareness;
    for (const id of meta.keys()) if (id !== clientID && !states.has(id)) meta.delete(id);
  });
  idle.awareness.setLocalStateField("slide", 1);
  await until(sees);
  provider.ws?.close();
  await closeCode(provider);
  await until(() => provider.synced);
  assert(sees());
});

test("a client comes back after each cell on its way has stopped", async () => {
  const client = await open("/collab/deck", "i", ada);

  for (const name of ["http", "talks", "collab", "auth"]) {
    cell("retire", name);
    const code = await closeCode(client);

    assert(client.shouldConnect, `${name} closed with ${code}`);
    await until(() => client.synced);
  }
});
