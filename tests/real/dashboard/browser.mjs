// browser.mjs CHROMIUM LINK FOLDER: use each page, and leave screenshots in FOLDER.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { browser, folder, go, judge, link, page } from "./page.mjs";

const html = "<img src=x><b>bold</b>";

await page.goto(link);
await judge("program", "main:has(h1:text-is('bank')) .chip:has-text('table account')");
await go("Mesh");
await page.click("text=Show all calls");
await judge("mesh", ".arrow");
assert.doesNotMatch(page.url(), /key/);

await page.click(".graph a:has-text('greeter')");
await page.click("summary:has(strong:text-is('Greet'))");
await page.fill("details[open] input", html);
await page.keyboard.press("Enter");
await judge("cell", `pre:has-text("Hello, ${html}!")`);
assert.equal(await page.locator("main img, main b").count(), 0);

const cell = (/** @type {string[]} */ ...words) =>
  JSON.parse(execFileSync("cell", [...words, "--json"]));
const [killed, ...others] = cell("ps", "--mesh", "greeter").instances;
assert.equal(others.length, 0);
const row = `td:text-is('${killed.pid}')`;
await page.waitForSelector(row);
process.kill(killed.pid, "SIGKILL");
const began = Date.now();
await page.waitForSelector(`tr:has(.badge:text-is('ready')):not(:has(${row}))`);
console.log(`a killed cell is back after ${Date.now() - began} ms`);

await go("Traces");
await page.click("td a");
await judge("trace", ".bar");

// A request with a 64-bit trace id, for an account that is not there.
const id = "a3ce929d0e0e4736".padStart(32, "0");
const door = execFileSync("cell", ["http", "address"], { encoding: "utf8" }).trim();
await fetch(`${door}/accounts/2`, { headers: { traceparent: `00-${id}-00f067aa0ba902b7-01` } });
await go("Traces");
await page.click(`td a:text-is('${id}')`);
await page.waitForSelector(".badge.warn:text-is('404')");
await page.setViewportSize({ width: 390, height: 800 });
const fits =
  "[...document.querySelectorAll('.scroll')].every((e) => e.scrollWidth <= e.clientWidth)";
await judge("phone-trace", ".bar");
assert.ok(await page.evaluate(fits));
await go("Logs");
await judge("phone-logs", "main:has(h1:text-is('Logs')) code");
assert.ok(await page.evaluate(fits));
await page.setViewportSize({ width: 1280, height: 720 });
await page.evaluate("location.hash = '#/%ff'");
await page.waitForSelector("h1:text-is('No such page')");

await go("Tables");
await page.click("td a:text-is('account')");
await page.fill("#sql", "SELECT owner AS who FROM account");
await page.keyboard.press("Enter");
await judge("table", `table:has(th:text-is('who')) td:text-is("${html}")`);
for (const name of ["Logs", "Doctor"]) {
  await go(name);
  await judge(name, `main:has(h1:text-is('${name}')) td`);
}
assert.equal(await page.locator("nav >> text=Deployments").count(), 0);
await page.evaluate("location.hash = '#/Deployments'");
await judge("Deployments", "text=autoscaler does not run");
await page.evaluate("location.hash = '#/Replicas'");
await judge("Replicas", "text=Copies of tables");
await go("Mesh");
await page.click("text=Show all calls");
// The arrows of the page's own calls fade, and those of the load stay.
await page.waitForSelector(".graph g > .arrow:nth-child(5):last-child");
await page.screenshot({ path: `${folder}/mesh.png`, fullPage: true });
assert.ok(
  !cell("ps", "--mesh").instances.some((it) => it.cell === "consensus"),
  "a page started it",
);
await page.emulateMedia({ colorScheme: "light" });
await page.setViewportSize({ width: 390, height: 800 });
await judge("phone", "#filter");
assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);

// A node that ends keeps its last figures.
execFileSync("cell", ["--rundir", process.env.LAST_NODE, "-q", "down"]);
await page.waitForSelector("tr:has-text('gateway'):has(.badge:has-text('old:')):has-text('MiB')");

// A simulated feed: 1,000 cells on 50 nodes.
const count = (/** @type {number} */ n) => [...Array(n).keys()];
const cellsOf = (/** @type {string} */ node) => count(20).map((i) => `${node}-cell${i}`);
const answer = (/** @type {unknown} */ doc) => ({ body: `{"exit":0}\n${JSON.stringify(doc)}\n` });
const nodes = count(50).map((i) => ({
  node: `n${i}`,
  state: "alive",
  cells: Object.fromEntries(cellsOf(`n${i}`).map((cell) => [cell, 1])),
}));
await page.route("**/topology", (route) => route.fulfill(answer({ nodes })));
await page.route("**/metrics", (route) => {
  const points = cellsOf(route.request().postDataJSON().node).map((cell) => ({
    labels: { cell, caller: "outside", status: "OK" },
    value: Date.now() / 10,
  }));
  return route.fulfill(
    answer({ time_ns: `${Date.now()}000000`, metrics: [{ name: "cell_calls_total", points }] }),
  );
});
await page.waitForSelector("text=100 of 1000 rows");
await page.waitForSelector("td:text-is('100/s')");
const took = await page.evaluate(`new Promise((done) => {
  const began = performance.now();
  addEventListener("hashchange", () => requestAnimationFrame(() => done(performance.now() - began)));
  document.querySelector("td a").click();
})`);
console.log(`with 1,000 cells, a click takes ${Math.round(took)} ms`);
await browser.close();
