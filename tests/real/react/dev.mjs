// dev.mjs URL: a first visit under `cell dev`. It runs in the project's folder.
import fs from "node:fs";
import { browser, open, shoot, signUp, upload } from "./browser.mjs";

/** @param {string} file @param {string} from @param {string} to */
function edit(file, from, to) {
  fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(from, to));
}

const page = await open(process.argv[2] ?? "");

await page.getByText("Sign up").waitFor();
await shoot(page, "welcome");
await signUp(page, "Ada");
await upload(page, [200]);

// Without a network, only WebAssembly can count.
await page.context().setOffline(true);
await page.getByLabel("Your message").fill("Grüße aus C");
await page.getByText("3 words, 269 characters left").waitFor();
await shoot(page, "photo-and-wasm");
await page.context().setOffline(false);

edit("web/Photos.tsx", "Your photos", "Your pictures");
await page.getByText("Your pictures").waitFor();
edit("chat.c", "280", "140");
await page.getByText("140 characters left").waitFor();

await page.getByText("Log out").click();
await page.getByText("Sign up").waitFor();
await browser.close();
