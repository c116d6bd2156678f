// usage: typists.mjs URL SECONDS DOCUMENTS CLIENTS RATE
// It prints a line when all are connected, and the number of edits when all have got them.
// After each of the two, it waits for a line.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { close, connect, text, until } from "./client.mjs";

const url = process.argv[2] ?? "";
const [seconds = 0, documents = 0, each = 0, rate = 0] = process.argv.slice(3).map(Number);
const input = createInterface({ input: process.stdin });
const orders = input[Symbol.asyncIterator]();
const clients = Array.from({ length: documents * each }, (_, i) =>
  connect(url, [process.pid, i % documents].join("-")),
);

/** Type words of six letters at random places. @param {import("yjs").Text} title */
async function type(title) {
  const began = performance.now();
  let at = 0;

  for (let i = 0; i < seconds * rate; i++) {
    await sleep(Math.max(0, began + ((i + Math.random()) * 1000) / rate - performance.now()));
    if (i % 6 === 0) at = Math.floor(Math.random() * title.length);
    title.insert(at++, String.fromCharCode(97 + (i % 26)));
  }
}

await until(() => clients.every((it) => it.synced));
console.log("connected");
await orders.next();
await Promise.all(clients.map((it) => type(it.doc.getText("title"))));
await until(() => clients.every((it) => text(it).length === each * seconds * rate));
await until(() => clients.every((it, i) => text(it) === text(clients[i % documents] ?? it)));
console.log(clients.length * seconds * rate);
await orders.next();
clients.forEach(close);
input.close();
