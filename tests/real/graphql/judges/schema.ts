// Introspection and the printed SDL both give the schema of market.ts, with its descriptions.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as gql from "graphql";
import { post } from "./door.js";
import { int64, schema } from "./market.js";

const print = (it: gql.GraphQLSchema) => gql.printSchema(gql.lexicographicSortSchema(it));

const { data, errors } = await post<gql.IntrospectionQuery>({
  query: gql.getIntrospectionQuery({
    specifiedByUrl: true,
    directiveIsRepeatable: true,
    schemaDescription: true,
    inputValueDeprecation: true,
    oneOf: true,
  }),
});
assert.ok(data && !errors, JSON.stringify(errors));

const introspected = gql.buildClientSchema(data);
const printed = gql.buildSchema(execFileSync("cell", ["graphql", "schema"], { encoding: "utf8" }));

gql.assertValidSchema(introspected);
int64.description = introspected.getType("Int64")?.description;
assert.equal(print(introspected), print(schema));
assert.equal(print(printed), print(schema));

const signature = (it: gql.GraphQLDirective) => [
  it.name,
  ...it.args.map(({ name, type }) => `${name}: ${String(type)}`),
];

assert.deepEqual(
  introspected.getDirectives().map(signature),
  gql.specifiedDirectives.map(signature),
);
