// Chromium as a user of GraphiQL. The environment has CHROMIUM. It leaves graphiql.png.
import { chromium } from "playwright-core";
import { door } from "./door.js";

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "",
  args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
});
const page = await browser.newPage({
  viewport: { width: 1400, height: 800 },
  permissions: ["clipboard-write", "clipboard-read"],
});

/** Pasted text gets no closing brackets from the editor. */
async function paste(text: string) {
  await page.evaluate((it) => navigator.clipboard.writeText(it), text);
  await page.locator(".graphiql-query-editor .view-lines").click();
  await page.keyboard.press("Control+A");
  await page.keyboard.press("Control+V");
}

async function run(query: string, expected: string) {
  await paste(query);
  await page.keyboard.press("Control+Enter");
  await page.locator(".result-window", { hasText: expected }).waitFor();
}

try {
  page.setDefaultTimeout(60_000);
  await page.goto(`${door}/page/`);

  await page.getByRole("button", { name: /Documentation Explorer/ }).click();
  await page.locator(".graphiql-doc-explorer").getByText("User", { exact: true }).first().click();
  await page.getByText("The name on parcels.").waitFor();

  await run("{ user(id: 1) { balance orders { id } } }", "9223372036854775806");
  await run("mutation { advance(id: -1) { id } }", "no way back");
  await run("subscription { arrivals(count: 3) { home { city } } }", "Baku");

  await paste("{ user { neig");
  await page.keyboard.press("Control+Space");
  await page.locator(".suggest-widget", { hasText: "neighbour" }).waitFor();
} finally {
  await page.screenshot({ path: "graphiql.png" });
  await browser.close();
}
