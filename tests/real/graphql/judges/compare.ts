// The door and graphql-js answer the same random requests. QUERIES is their number.
import assert from "node:assert/strict";
import { type ExecutionResult, graphqlSync, parse, specifiedRules, validate } from "graphql";
import { outcome, post } from "./door.js";
import { generate } from "./generate.js";
import { rootValue, schema } from "./market.js";

const total = Number(process.env.QUERIES ?? 2000);
const counts = { clean: 0, refused: 0, failed: 0, bubbled: 0 };
const differences = [];

function classify({ data, errors }: ExecutionResult): keyof typeof counts {
  const child = (it: unknown, key: string | number) =>
    (it as Record<string, unknown> | null)?.[key];

  if (!errors) return "clean";
  if (data === undefined) return "refused";
  return errors.some(({ path }) => path?.reduce(child, data) === undefined) ? "bubbled" : "failed";
}

// The requests must break each rule, except those for subscriptions, limits and other schemas.
const UNREACHED = /Stream|^Max|Subscriptions|KnownOperationTypes/;
let unbroken = specifiedRules.filter(({ name }) => !UNREACHED.test(name));

function noteBrokenRules(source: string) {
  let document;

  try {
    document = parse(source);
  } catch {
    return;
  }
  unbroken = unbroken.filter((rule) => validate(schema, document, [rule]).length === 0);
}

for (let i = 0; i < total; i++) {
  const request = generate();
  const { query: source, variables: variableValues, operationName } = request;
  const theirs = graphqlSync({ schema, rootValue, source, variableValues, operationName });
  const ours = await post(request);

  if (theirs.data === undefined) noteBrokenRules(source);
  counts[classify(theirs)]++;
  if (JSON.stringify(outcome(ours)) !== JSON.stringify(outcome(theirs)))
    differences.push([request, { ours }, { theirs }].map((it) => JSON.stringify(it)).join("\n"));
}

console.log(`${total} requests, ${differences.length} differ:`, counts);
for (const shortest of differences.sort((a, b) => a.length - b.length).slice(0, 10))
  console.log(`\n${shortest}`);
assert.equal(differences.length, 0);
assert.deepEqual(unbroken, []);
for (const [kind, n] of Object.entries(counts)) assert.ok(n > total / 25, `too few: ${kind}`);
