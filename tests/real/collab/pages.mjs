// pages.mjs URL: two users in Chromium, on the page of collab-macros(7).
import { browser, open, shoot } from "../react/browser.mjs";

/** @param {string} name */
async function logIn(name) {
  const page = await open(process.argv[2] ?? "");

  await page.fill("[name=username]", name);
  await page.fill("[name=password]", "correct horse");
  await page.getByRole("button").click();
  await page.locator(".cm-line", { hasText: "Welcome" }).click();
  return page;
}

/** @param {import("playwright-core").Page} page @param {string} line a name marks a cursor */
function shows(page, line) {
  return page.waitForFunction(
    (wanted) => document.querySelector(".cm-line")?.textContent.replaceAll("\u2060", "") === wanted,
    line,
  );
}

const ada = await logIn("ada");
const bob = await logIn("bob");

await bob.keyboard.press("Home");
await shows(ada, "bobWelcome");
await ada.keyboard.type(" to tea 🍵");
await shows(bob, "Welcome to tea 🍵ada");
await bob.keyboard.press("ArrowRight");
await shows(ada, "Wbobelcome to tea 🍵");
await shoot(ada, "cursors");
await bob.close();
await shows(ada, "Welcome to tea 🍵");
await browser.close();
