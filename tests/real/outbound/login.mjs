// login.mjs CHROMIUM ADDRESS: log in to Django's admin pages over HTTPS, and add a group.
import { chromium } from "playwright-core";

const [executablePath, address] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath,
  args: ["--no-proxy-server", `--host-resolver-rules=MAP shop.example.org ${address}, MAP * ~NOTFOUND`],
});
// The story has checked the certificate with curl. Chromium does not know the test's CA.
const page = await browser.newPage({ ignoreHTTPSErrors: true });

page.setDefaultTimeout(120_000);
await page.goto("https://shop.example.org/admin/");
await page.fill("#id_username", "ada");
await page.fill("#id_password", "ada-password");
await page.click("[type=submit]");
await page.click(".model-group .addlink");
await page.fill("#id_name", "editors");
await page.click("[name=_save]");
console.log(await page.innerText(".success"));
await browser.close();
