// app.mjs CHROMIUM LINK FOLDER: the page of the shop of tests/integration/site, which takes orders.
import assert from "node:assert/strict";
import { browser, folder, go, judge, link, page } from "./page.mjs";

const texts = (/** @type {string} */ selector) => page.locator(selector).allTextContents();

await page.goto(link);
await judge("app", "main:has(h1:text-is('shop')) .back text:text-matches('^[1-9]')");
assert.deepEqual(await texts(".box .name"), ["front", "billing"]);
assert.deepEqual(await texts(".topic .name"), ["front.account", "orders"]);
assert.ok((await texts(".route text")).includes("/orders/{id}"));
assert.ok((await texts(".chip")).includes("table invoice"));
// The door to front, front to billing by way of a topic, and the events to their projection.
assert.equal(await page.locator(".arrow").count(), 4);

// The visitor sends at most 20 a second. Cell's own calls are many times that.
await page.waitForTimeout(10_000);
const requests = parseFloat(await page.textContent(".plot.calls strong"));
assert.ok(requests > 0 && requests <= 30, `${requests} requests a second`);
await page.screenshot({ path: `${folder}/app.png`, fullPage: true });

await page.click(".chip:has-text('table invoice')");
await judge("app-table", "th:text-is('times')");
await go("Mesh");
await page.waitForSelector(".lane");
await page.setViewportSize({ width: 390, height: 800 });
await go("shop");
await judge("app-phone", "td:text-is('POST /orders/{id}')");
assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
await browser.close();
