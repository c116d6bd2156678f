// These tests call the real cell. `make test` starts it on a temporary node.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Status } from "cell-runtime";
import { @SERVICE@Client } from "./gen/@ID@.ts";

const client = new @SERVICE@Client();

test("repeats the text", async () => {
  const reply = await client.echo({ text: "hi", count: 2 });
  assert.equal(reply.text, "hihi");
});

test("streams the text", async () => {
  const replies = client.echoMany({ text: "hi", count: 2 });
  const texts = await Array.fromAsync(replies, (reply) => reply.text);
  assert.deepEqual(texts, ["hi", "hi"]);
});

test("refuses an empty text", async () => {
  await assert.rejects(client.echo({}), { status: Status.INVALID_ARGUMENT });
});
