// values.mjs URL: Cell and y-websocket's own server get the same edits, and give the same values.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import { setupWSConnection } from "@y/websocket-server/utils";
import { WebSocketServer } from "ws";
import * as Y from "yjs";
import { cell, close, connect, edit, get, until } from "./client.mjs";
import { anyValue, below, itemValue, jsonValue, word } from "./generate.mjs";

/** @import { AddressInfo } from "node:net" */
/** @import { WebsocketProvider } from "y-websocket" */

const VALUES = 10000;
const url = process.argv[2] ?? "";
const boards = `${url}/live/boards`;
const peer = new WebSocketServer({ host: "127.0.0.1", port: 0 }).on(
  "connection",
  setupWSConnection,
);

await once(peer, "listening");
const peerUrl = `http://127.0.0.1:${/** @type {AddressInfo} */ (peer.address()).port}`;

// The peer's timers never end.
after(() => setTimeout(() => process.exit(), 100));

/** @param {string} server @param {string} id @param {Y.Doc} [doc] */
async function open(server, id, doc) {
  const client = connect(server, id, undefined, doc);

  await until(() => client.synced);
  return client;
}

/** Each stores one value in another kind of block. @type {((doc: Y.Doc, n: number) => void)[]} */
const places = [
  (doc, n) => doc.getMap("map").set(`${word()}${n}`, anyValue()),
  (doc) => {
    doc.getArray("array").push([itemValue()]);
  },
  (doc) => {
    doc.getArray("array").insert(below(doc.getArray("array").length), [itemValue()]);
  },
  (doc, n) => {
    const text = doc.getMap("texts").set(`${n}`, new Y.Text());

    text.insert(0, `x${word()}`, { [word()]: jsonValue() });
  },
  (doc) => {
    doc.getText("embeds").insertEmbed(0, { [word()]: jsonValue() });
  },
  (doc, n) => {
    const options = { guid: `${n}`, meta: anyValue(), gc: !below(2), autoLoad: !below(2) };

    doc.getMap("documents").set(`${n}`, new Y.Doc(options));
  },
  (doc) => {
    const element = new Y.XmlElement(word());

    doc.getXmlFragment("xml").insert(0, [element]);
    element.setAttribute(word(), /** @type {string} */ (anyValue()));
  },
  (doc, n) => doc.getMap("hooks").set(`${n}`, new Y.XmlHook(word())).set(word(), anyValue()),
];

/** @param {unknown} value @returns {unknown} */
function plain(value) {
  if (value instanceof Y.Doc) return [value.guid, plain(value.meta), value.gc, value.autoLoad];
  if (value instanceof Y.Text) return /** @type {unknown} */ (value.toDelta());
  if (value instanceof Y.XmlElement) return [value.nodeName, value.getAttributes()];
  if (value instanceof Y.XmlHook) return [value.hookName, value.toJSON()];
  return value;
}

/** A line for each value. It shows the order of keys, -0, BigInts and halves. @param {Y.Doc} doc */
function linesOf(doc) {
  const whole = { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity };
  const values = ["map", "texts", "documents", "hooks"].flatMap((name) => {
    const map = doc.getMap(name);

    return [...map.keys()].sort().map((key) => [key, plain(map.get(key))]);
  });

  return [
    ...values,
    ...doc.getArray("array").toArray().map(plain),
    ...doc.getXmlFragment("xml").toArray().map(plain),
    .../** @type {unknown[]} */ (plain(doc.getText("embeds"))),
  ].map((value) => inspect(value, whole));
}

/** @param {Y.Doc} doc @param {string[]} expected @param {string} who */
function compare(doc, expected, who) {
  const lines = linesOf(doc);

  assert.equal(lines.length, expected.length, who);
  for (const [i, line] of lines.entries()) assert.equal(line, expected[i], who);
}

/** Wait until the readers have all that the writer has done. @param {WebsocketProvider[]} all */
async function settle(...all) {
  const mark = Math.random();

  all[0]?.doc.getMap("test").set("mark", mark);
  await until(() => {
    assert(all[0]?.shouldConnect, "the server has refused the writer");
    return all.every(({ doc }) => doc.getMap("test").get("mark") === mark);
  });
}

/** @param {string} id */
function records(id) {
  const list = /** @type {unknown} */ (JSON.parse(cell("collab", "--json")));
  const { documents } = /** @type {{ documents: { name: string, records: number }[] }} */ (list);

  return documents.find(({ name }) => name === `talks/board/${id}`)?.records;
}

test("10,000 values come back as from y-websocket's server, also after compaction", async () => {
  const writer = await open(boards, "a");
  const { doc } = writer;
  const peerWriter = await open(peerUrl, "a", doc);
  const live = await open(boards, "a");
  const lagging = await open(boards, "a");
  const peerReader = await open(peerUrl, "a");
  let expected = [""];
  let n = 0;

  /** @param {number} count */
  function write(count) {
    for (const end = n + count; n < end; n++) places[below(places.length)]?.(doc, n);
  }

  /** @param {string} when */
  async function check(when) {
    await settle(writer, live, peerReader);
    const late = await open(boards, "a");
    const peerLate = await open(peerUrl, "a");

    expected = linesOf(peerLate.doc);
    compare(live.doc, linesOf(peerReader.doc), `a connected reader, ${when}`);
    compare(late.doc, expected, `a new reader, ${when}`);
    [late, peerLate].forEach(close);
  }

  while (n < VALUES / 2) {
    write(250);
    await settle(writer, live);
  }
  // The lagging reader leaves in the middle of a block.
  doc.getArray("array").push([-0, [1n]]);
  await settle(writer, lagging);
  lagging.disconnect();
  writer.disconnect();
  doc.getArray("array").push([{ b: 1, a: 2n }, -0]);
  write(VALUES / 2);
  writer.connect();
  await check("after offline work");
  assert.equal(expected.length, VALUES + 4);

  for (let i = 0; i < 300; i++) {
    doc.getArray("array").delete(below(doc.getArray("array").length));
    doc.getMap("map").set("again", anyValue());
    doc.getMap("documents").delete(`${below(VALUES)}`);
  }
  await settle(writer, live);
  assert(Number(records("a")) > 1);
  cell("retire", "collab");
  await check("after a load of the log");

  // A value that is larger than the document makes the log double.
  doc.getMap("test").set("padding", "x".repeat(3 << 20));
  await until(() => live.doc.getMap("test").has("padding"));
  assert.equal(records("a"), 1);
  await check("after compaction");
  cell("retire", "collab");
  await check("after a load of the snapshot");
  lagging.connect();
  await until(() => lagging.synced);
  compare(lagging.doc, expected, "a reader that was away");

  const exported = new Y.Doc();
  cell("collab", "export", "talks/board/a", "a.yjs");
  Y.applyUpdate(exported, readFileSync("a.yjs"));
  compare(exported, expected, "an export");
  cell("collab", "import", "talks/board/copy", "a.yjs");
  compare((await open(boards, "copy")).doc, expected, "an import");
  [writer, peerWriter, live, lagging, peerReader].forEach(close);
});

test("writers that go offline and edit the same parts keep their values", async () => {
  const writers = await Promise.all([1, 2, 3].map(() => open(boards, "d")));
  const direct = new Y.Doc();

  // It gets each writer's own edits, and nothing from Cell.
  for (const writer of writers)
    writer.doc.on("update", (update, origin) => {
      if (origin !== writer) Y.applyUpdate(direct, update);
    });
  for (let n = 0; n < 1500; n++) {
    const writer = /** @type {WebsocketProvider} */ (writers[below(writers.length)]);
    const array = writer.doc.getArray("array");

    // There are few names, so values replace each other.
    places[below(places.length)]?.(writer.doc, below(40));
    if (below(4) === 0) array.push([itemValue(), itemValue(), itemValue()]);
    if (below(4) === 0 && array.length > 1) array.delete(below(array.length - 1), 2);
    if (below(40) === 0) writer.disconnect();
    if (below(20) === 0) writer.connect();
    if (below(10) === 0) await sleep(10);
  }
  for (const writer of writers) writer.connect();
  for (const writer of writers) await settle(writer, ...writers);
  compare((await open(boards, "d")).doc, linesOf(direct), "a new reader");
  writers.forEach(close);
});

test("a program's edits leave the values around them as they are", async () => {
  const writer = await open(boards, "b");
  const body = writer.doc.getText("body");

  body.insert(0, "ab", { quote: "\ud83d" });
  body.insert(2, "cd", { quote: "\ud83e" });
  body.insert(4, "e", { quote: 1e19 });
  writer.doc.getArray("tags").push([-0, [5n], { z: 1, a: 2 }]);
  await settle(writer, await open(boards, "b"));
  assert.equal(await edit(url, { id: "b", verb: "delete", at: 1, len: 2 }), 204);
  assert.equal(await edit(url, { id: "b", verb: "tag", at: 1, text: "new" }), 204);
  assert.deepEqual(await get(`${url}/boards/b`), { body: "ade", tags: ["", "new", "", ""] });

  const { doc } = await open(boards, "b");
  assert.deepEqual(doc.getText("body").toDelta(), [
    { insert: "a", attributes: { quote: "\ud83d" } },
    { insert: "d", attributes: { quote: "\ud83e" } },
    { insert: "e", attributes: { quote: 1e19 } },
  ]);
  assert.equal(inspect(doc.getArray("tags").toArray()), "[ -0, 'new', [ 5n ], { z: 1, a: 2 } ]");
});

test("a snapshot lacks deleted text on a new client, as with y-websocket's server", async () => {
  for (const server of [boards, peerUrl]) {
    const writer = await open(server, "c", new Y.Doc({ gc: false }));

    writer.doc.getText("body").insert(0, "old text");
    const snapshot = Y.snapshot(writer.doc);
    writer.doc.getText("body").delete(0, 4);
    await settle(writer, await open(server, "c"));
    const late = await open(server, "c", new Y.Doc({ gc: false }));

    assert.deepEqual(
      [writer.doc, late.doc].map((doc) =>
        Y.createDocFromSnapshot(doc, snapshot).getText("body").toJSON(),
      ),
      ["old text", "text"],
    );
  }
});
