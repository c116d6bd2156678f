// browser.mjs CHROMIUM DOOR USER: log in, and print what the pages then show.
import { chromium } from "playwright-core";

const [executablePath, door, user] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath,
  args: ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"],
});
const page = await browser.newPage();

page.setDefaultTimeout(120_000);
await page.goto(`${door}/auth/oidc/company/login?next=/who`);
await page.fill("#username", user);
await page.fill("#password", `${user}-password`);
await page.click("#kc-login");
await page.waitForURL(`${door}/**`);
console.log(await page.innerText("pre"));
console.log(await page.evaluate(async () => `${(await fetch("/admin")).status} [${document.cookie}]`));
await browser.close();
