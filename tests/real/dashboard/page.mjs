// Chromium, for the scripts beside this file. Their arguments are CHROMIUM LINK FOLDER.
import assert from "node:assert/strict";
import axe from "axe-core";
import { chromium } from "playwright-core";

export const [executablePath, link, folder] = process.argv.slice(2);
const args = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"];
export const browser = await chromium.launch({ executablePath, args });
export const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, colorScheme: "dark" });
export const go = (/** @type {string} */ name) => page.click(`nav >> text=${name}`);

/** @param {string} name @param {string} sign is on the page once it has its data */
export async function judge(name, sign) {
  await page.waitForSelector(sign, { state: "attached" });
  await page.screenshot({ path: `${folder}/${name}.png` });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate("axe.run()");
  const serious = violations.filter(({ impact }) => /serious|critical/.test(impact));
  assert.deepEqual(
    serious.map(({ id, nodes }) => `${name}: ${id} ${nodes[0].html}`),
    [],
  );
}

page.setDefaultTimeout(60_000);
page.on("pageerror", (error) => assert.fail(error));
