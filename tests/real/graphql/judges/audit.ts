// The audits of graphql-http. Only those of the level MAY can fail.
import assert from "node:assert/strict";
import { auditServer } from "graphql-http";
import { url } from "./door.js";

const results = await auditServer({ url });

for (const result of results)
  if (result.status !== "ok") console.log(`${result.name}: ${result.reason}`);
for (const level of ["MUST", "SHOULD", "MAY"]) {
  const all = results.filter(({ name }) => name.startsWith(level));
  const passed = all.filter(({ status }) => status === "ok");

  console.log(`${level}: ${passed.length} of ${all.length} audits pass`);
  assert.ok(all.length > 0);
  if (level !== "MAY") assert.equal(passed.length, all.length);
}
