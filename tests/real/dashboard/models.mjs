// models.mjs CHROMIUM LINK FOLDER: the plots of a table with two trained models.
import assert from "node:assert/strict";
import { browser, go, judge, link, page } from "./page.mjs";

await page.goto(link);
await go("Models");
await judge("models", ".plot.series");
const [scores, latency] = await page.locator(".plot.series .dim").allTextContents();
assert.match(scores, /^churn\/customer scores: 0\.\d+ to 0\.\d+$/);
assert.match(latency, /^churn\/customer latency: [\d.]+ .?s to /);
await browser.close();
