// tokens.mjs URL USER PASSWORD: an editor goes on while its tokens end. They must be short.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { close, connect, get, logIn, text, until } from "./client.mjs";

const [url = "", username = "", password = ""] = process.argv.slice(2);
let tokens = await logIn(url, { grant_type: "password", username, password });
const editor = connect(`${url}/collab/deck`, "a", tokens.access_token);
let keys = 0;
const typing = setInterval(() => {
  editor.doc.getText("title").insert(keys++, "x");
}, 50);

async function renew() {
  tokens = await logIn(url, { grant_type: "refresh_token", refresh_token: tokens.refresh_token });
  editor.protocols = ["bearer", tokens.access_token];
}

/** All that was typed so far gets stored. */
async function saves() {
  const typed = text(editor);

  await until(async () => {
    const stored = /** @type {{ text?: string }} */ (await get(`${url}/decks/a`));

    // On a busy machine, a token may end before it is used.
    if (!editor.wsconnected && editor.wsUnsuccessfulReconnects > 2) await renew();
    return (stored.text ?? "").length >= typed.length;
  });
}

let ended = 0;
editor.on("closed", ({ code }) => assert.fail(`the editor has given up after ${code}`));
editor.on("connection-close", (event) => {
  if (event?.code === 4503 && event.reason.includes("renew")) ended++;
});
for (let turn = 0; ended < 10; turn++) {
  await saves();
  // Some pages renew early, while the socket still has the old token.
  if (turn % 2 === 0) await renew();
  await until(() => !editor.wsconnected);
  // Some pages renew late, so the editor first comes back with the old token.
  if (turn % 4 === 1) await sleep(400);
  await renew();
  await sleep(100);
}
clearInterval(typing);
await saves();
assert.deepEqual(await get(`${url}/decks/a`), { text: "x".repeat(keys) });
console.log(`${keys} keys were saved, while ${ended} tokens ended`);
close(editor);
