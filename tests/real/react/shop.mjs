// shop.mjs URL buy|leave: a customer of the example shop. The environment has NAME and ADDRESS.
import assert from "node:assert/strict";
import { PASSWORD, browser, open, shoot, signUp } from "./browser.mjs";

const [url = "", visit = ""] = process.argv.slice(2);
const { NAME = "", ADDRESS = "" } = process.env;
const page = await open(url);

/** @param {string} name */
function press(name) {
  return page.getByRole("button", { name }).click();
}

/** Wait until the page shows N goods with their photos. @param {number} n */
function goods(n) {
  return page.waitForFunction(
    (wanted) =>
      document.images.length === wanted &&
      Array.from(document.images).every((it) => it.naturalWidth === 480),
    n,
  );
}

async function buy() {
  await goods(8);
  await page.getByLabel("Search").fill("teapto");
  await goods(1);
  await press("Add");
  await signUp(page, NAME, "ada@quince.example");
  await goods(8);
  for (const name of ["Spring sencha", "Spring sencha", "Linden honey"])
    await page.getByRole("article", { name }).getByRole("button").click();
  await page.getByLabel("Deliver to").fill("Ada Lovelace\n12 Garden Row\nLondon");
  await page.getByText("Your cart").click();
  await page.setViewportSize({ width: 390, height: 800 });
  await shoot(page, "phone");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  await page.setViewportSize({ width: 1280, height: 720 });
  await shoot(page, "shop");

  await page.getByLabel("Deliver to").fill(ADDRESS);
  await page.getByLabel("Pay with").selectOption("A test card that is declined");
  await press("Pay €59.40");
  await page.getByRole("alert").getByText("declined").waitFor();

  // The reply is lost, and she pays again.
  await page.getByLabel("Pay with").selectOption("A test card that pays");
  await page.route("**/api/checkout", (route) => route.fetch().then(() => route.abort()), {
    times: 1,
  });
  await press("Pay €59.40");
  await page.getByRole("alert").getByText("fetch").waitFor();
  await press("Pay €59.40");
  await page.getByText("Paid").waitFor();
  assert.deepEqual(await page.locator("article .chip").allTextContents(), ["Paid", "Cancelled"]);
  assert.deepEqual(await page.locator("article .hint").allTextContents(), [ADDRESS, ADDRESS]);
  assert.equal(await page.locator("h1").textContent(), `Hello, ${NAME}`);
  await shoot(page, "account");
}

async function leave() {
  await page.getByRole("link", { name: "Log in" }).click();
  await page.fill("[name=email]", "ada@quince.example");
  await page.fill("[name=password]", PASSWORD);
  await page.getByRole("button").click();
  await page.getByText("My account").click();
  await page.getByLabel("Your password").fill("a wrong one");
  await press("Forget me");
  await page.getByRole("alert").getByText("wrong").waitFor();

  const download = page.waitForEvent("download");

  await page.getByText("Download my data").click();
  await (await download).saveAs("my-data.json");
  await page.getByLabel("Your password").fill(PASSWORD);
  await press("Forget me");
  await page.getByText("Sign up").waitFor();
}

await (visit === "buy" ? buy() : leave());
await browser.close();
