// mesh.mjs URL URL: two users at the doors of two nodes.
import assert from "node:assert/strict";
import { browser, connected, open, shoot, signUp, thumbnails, upload } from "./browser.mjs";

/** @param {import("playwright-core").Page} page @param {string[]} lines */
async function say(page, lines) {
  for (const line of lines) {
    await page.getByLabel("Your message").fill(line);
    await Promise.all([page.waitForResponse("**/api/lines"), page.keyboard.press("Enter")]);
  }
}

const [first = "", second = ""] = process.argv.slice(2);
const ada = await open(first);
const grace = await open(second);

await signUp(ada, "Ada");
await connected(ada);
await upload(ada, [20, 140, 200, 270, 340]);
// The mailed link leads to the first door.
await signUp(grace, "Grace");
await upload(grace, [45, 180]);
await grace.goto(second);
await connected(grace);
await thumbnails(grace, 2);

const numbers = [...Array(20).keys()];
const ofAda = [
  ...numbers.map((i) => `Ada ${i}`),
  "Hello from the first node!",
  "<b>Tags</b> stay text.",
];
const ofGrace = [
  ...numbers.map((i) => `Grace ${i}`),
  "Hello from the second.",
  "I get every line.",
];

await Promise.all([say(ada, ofAda), say(grace, ofGrace)]);
for (const page of [ada, grace]) {
  const lines = page.locator("[role=log] p");

  await lines.nth(ofAda.length + ofGrace.length - 1).waitFor();
  assert.deepEqual((await lines.allTextContents()).sort(), [...ofAda, ...ofGrace].sort());
}
await shoot(ada, "chat-node-1");
await grace.emulateMedia({ colorScheme: "dark" });
await shoot(grace, "chat-node-2");
await grace.setViewportSize({ width: 390, height: 800 });
await shoot(grace, "phone");
assert.equal(await grace.evaluate(() => document.documentElement.scrollWidth), 390);

// A page gets the lines that were sent while it had no connection.
await ada.route("**/api/lines?*", (route) => route.abort());
await ada.evaluate(() => {
  window.stop();
});
await ada.getByText("Connecting…").waitFor();
await say(grace, ["Are you there?", "Hello?"]);
await ada.unrouteAll();
await ada.getByText("Hello?").waitFor();
assert.deepEqual(
  (await ada.locator("[role=log] p").allTextContents()).slice(ofAda.length + ofGrace.length),
  ["Are you there?", "Hello?"],
);

// It says so if the server cannot resume.
await ada.route(
  "**/api/lines?*",
  (route) => route.continue({ url: `${first}/api/lines?after=1-1-1` }),
  { times: 1 },
);
await ada.evaluate(() => {
  window.stop();
});
await ada.getByText("Some lines may be missing here.").waitFor();
await connected(ada);

// A page whose script has gone loads again.
await ada.route("**/_assets/*.js", (route) => route.fulfill({ status: 404 }), { times: 1 });
await ada.goto(`${first}/again`, { waitUntil: "commit" });
await connected(ada);
await browser.close();
