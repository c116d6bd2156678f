// shop.mjs CHROMIUM LINK FOLDER: the example shop, which is not deployed, after one purchase.
import assert from "node:assert/strict";
import { browser, folder, go, judge, link, page } from "./page.mjs";

const texts = (/** @type {string} */ selector) => page.locator(selector).allTextContents();

await page.goto(link);
await judge("shop", "main:has(h1:text-is('shop')) .topic");
const url = await page.textContent(".address code");
const visitor = setInterval(() => fetch(`${url}/api/products`).then((it) => it.text()), 200);
await page.waitForSelector(".chip:has-text('bucket photos')");
await page.waitForSelector(".chip:has-text('table purchase')");
assert.ok((await texts(".route text")).includes("/api/checkout"));
assert.ok(!(await texts(".chip")).some((chip) => chip.includes("cell_")));
// A plot has a point for each second.
await page.waitForFunction(
  () => document.querySelector(".plot.calls path").getAttribute("d").split("L").length > 15,
);
assert.deepEqual(
  (await texts("nav a")).join(" "),
  "shop Tables Analytics Audit Cache Files Jobs Mail Payments Search Streams Logs Mesh Doctor",
);
await page.screenshot({
  path: `${folder}/shop.png`,
  clip: { x: 0, y: 0, width: 1280, height: 545 },
});

await go("Mesh");
await judge("shop-mesh", ".arrow");
assert.equal(await page.getAttribute(".plot.errors svg", "aria-label"), "Errors: at most 0/s");
await go("Payments");
await judge("shop-payments", "tr:has(.badge:text-is('succeeded')) td:text-is('59.40 EUR')");
assert.match((await texts("td"))[0], /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
clearInterval(visitor);

// A simulated feed. Each second, celldb ends 100 watches of a minute, and 10 reads of 1 ms.
// Half of the reads find no row, and one more fails.
const answer = (/** @type {unknown} */ doc) => ({ body: `{"exit":0}\n${JSON.stringify(doc)}\n` });
await page.route("**/metrics", (route) => {
  const now = Date.now();
  const seconds = now / 1000;
  const labels = (/** @type {string} */ name) => ({
    cell: "celldb",
    version: "",
    method: `cell.table.v1.Tables/${name}`,
  });
  const calls = [
    ["Watch", "CANCELLED", 100],
    ["Get", "OK", 5],
    ["Get", "NOT_FOUND", 5],
    ["Get", "INTERNAL", 1],
  ].map(([name, status, rate]) => ({
    labels: { ...labels(name), caller: "shop", status },
    value: rate * seconds,
  }));
  const times = [
    { labels: labels("Watch"), value: 0, buckets: [0, 100 * seconds, 0] },
    { labels: labels("Get"), value: 0, buckets: [10 * seconds, 0, 0] },
  ];
  const metrics = [
    { name: "cell_calls_total", points: calls },
    { name: "cell_call_duration_seconds", bounds: [0.001, 60], points: times },
  ];
  return route.fulfill(answer({ time_ns: `${now}000000`, metrics }));
});
await page.evaluate("location.hash = '#/cell/celldb'");
await page.waitForSelector(".plot.calls strong:text-is('111/s')");
assert.deepEqual(await texts(".plot:is(.errors, .p99) strong"), ["1/s", "990 µs"]);

const money = (/** @type {unknown[]} */ ...args) =>
  page.evaluate(async (it) => (await import("/dom.js")).money(...it), args);
assert.deepEqual(
  [await money(5, "eur"), await money(1250, "jpy"), await money(1250, "kwd")],
  ["0.05 EUR", "1250 JPY", "1.250 KWD"],
);
await browser.close();
