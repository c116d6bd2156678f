// Chromium as a user of a React page. The environment has CHROMIUM, and SHOTS, a folder.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chromium } from "playwright-core";

/** @import { Page } from "playwright-core" */

const { CHROMIUM = "", SHOTS = "" } = process.env;

export const PASSWORD = "three green teapots";

export const browser = await chromium.launch({
  executablePath: CHROMIUM,
  args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
});

/** @param {string[]} words */
export function cell(...words) {
  return execFileSync("cell", words, { encoding: "utf8", stdio: "pipe" });
}

/** @param {Page} page @param {string} name */
export function shoot(page, name) {
  return page.screenshot({ path: `${SHOTS}/${name}.png`, fullPage: true });
}

/** A page with cookies and a cache of its own. @param {string} url */
export async function open(url) {
  const page = await browser.newPage({ viewport: { width: 1200, height: 700 } });

  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => assert.fail(error));
  await page.goto(url);
  return page;
}

/** @param {Page} page */
export function connected(page) {
  return page.getByText("Connected", { exact: true }).waitFor();
}

/** @param {Page} page @param {string} name */
export async function signUp(page, name, address = `${name.toLowerCase()}@example.org`) {
  await page.getByRole("link", { name: "Sign up" }).click();
  await page.fill("[name=email]", address);
  await shoot(page, "sign-up");
  await page.getByRole("button").click();
  while (!cell("mail", "list", "--json").includes(address)) await page.waitForTimeout(100);
  await page.goto(/^http\S+/m.exec(cell("mail", "show", "--to", address))?.[0] ?? "");
  await page.fill("[name=name]", name);
  await page.fill("[name=password]", PASSWORD);
  await shoot(page, "mailed-link");
  await page.getByRole("button").click();
  await page.getByText("Log out").waitFor();
}

/** Runs in the page: hills under a sun, as a JPEG. @param {number} hue */
function paint(hue) {
  const canvas = Object.assign(document.createElement("canvas"), { width: 1600, height: 1200 });
  const pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
  const discs = [
    { x: 800, y: 600, radius: 1100, light: 75 },
    { x: 1050, y: 350, radius: 140, light: 95 },
    { x: 300, y: 1500, radius: 850, light: 45 },
    { x: 1350, y: 1700, radius: 900, light: 30 },
  ];

  for (const { x, y, radius, light } of discs) {
    pen.fillStyle = `hsl(${hue} 60% ${light}%)`;
    pen.beginPath();
    pen.arc(x, y, radius, 0, 2 * Math.PI);
    pen.fill();
  }
  return canvas.toDataURL("image/jpeg").replace(/.*,/, "");
}

/** Wait for N thumbnails. @param {Page} page @param {number} n */
export function thumbnails(page, n) {
  return page.waitForFunction(
    (wanted) =>
      Array.from(document.images).filter((it) => it.naturalWidth === 320).length === wanted,
    n,
  );
}

/** @param {Page} page @param {number[]} hues one for each photo */
export async function upload(page, hues) {
  const files = [];

  for (const hue of hues) {
    const buffer = Buffer.from(await page.evaluate(paint, hue), "base64");

    files.push({ name: `${hue}.jpg`, mimeType: "image/jpeg", buffer });
  }
  await page.setInputFiles("[type=file]", files);
  await thumbnails(page, hues.length);
}
