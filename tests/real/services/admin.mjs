// admin.mjs CHROMIUM URL: log in to Django's admin pages, and add a group.
import assert from "node:assert";
import { chromium } from "playwright-core";

const [executablePath, url] = process.argv.slice(2);
const args = ["--no-sandbox", "--no-proxy-server"];
const browser = await chromium.launch({ executablePath, args });
const page = await browser.newPage({ ignoreHTTPSErrors: true });
page.setDefaultTimeout(120000);
await page.goto(`${url}/admin/auth/group/add/`);
await page.fill("#id_username", "ada");
await page.fill("#id_password", "correct horse");
await page.click("[type=submit]");
await page.fill("#id_name", "gardeners");
await page.click("[name=_save]");
assert.match(await page.textContent(".messagelist"), /gardeners.*added/s);
assert((await page.context().cookies()).find((it) => it.name === "sessionid").secure);
await browser.close();
