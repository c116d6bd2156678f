// The client of graphql-ws. The environment has a user's TOKEN.
import assert from "node:assert/strict";
import { executeSync, parse } from "graphql";
import { type Client, createClient } from "graphql-ws";
import { WebSocket } from "ws";
import { outcome, post, url } from "./door.js";
import { findUser, schema } from "./market.js";

function connect(token?: string): Client {
  return createClient({
    url: url.replace("http", "ws"),
    webSocketImpl: WebSocket,
    connectionParams: token ? { authorization: `Bearer ${token}` } : {},
    retryAttempts: 0,
    keepAlive: 20,
  });
}

/** Add the outcomes of an operation to EVENTS, until it ends. */
async function collect(client: Client, query: string, events: object[] = []): Promise<object[]> {
  for await (const result of client.iterate({ query })) events.push(outcome(result));
  return events;
}

function arrivals(first: number): string {
  return `subscription { new: arrivals(first: ${first}, count: 4) {
    id score orders { price seller { balance } } neighbour { fullName }
  } }`;
}

function expected(ids: number[]): object[] {
  const document = parse(arrivals(0));

  return ids.map((id) =>
    outcome(executeSync({ schema, document, rootValue: { arrivals: findUser(id) } })),
  );
}

const hasCode = (code: string) => (errors: unknown) => JSON.stringify(errors).includes(`"${code}"`);

const WATCH = "subscription { watch(id: 3) { id } }";
const QUERY = "{ users(count: 3) { orders { id } } }";

// The token opens a guarded subscription. That keeps one connection open for all that follows.
const client = connect(process.env.TOKEN);
const pong = new Promise((resolve) => client.on("pong", resolve));
const watch = client.iterate({ query: WATCH });
let connections = 0;

client.on("connected", () => connections++);
assert.deepEqual((await watch.next()).value, { data: { watch: { id: 3 } } });
await pong;

// Subscriptions run side by side, with nested resolvers and their errors.
await Promise.all(
  [0, 5, 10, 15, 20, 25].map(async (id) => {
    assert.deepEqual(await collect(client, arrivals(id)), expected([id, id + 1, id + 2, id + 3]));
  }),
);

// A stream that fails, and an invalid document, end only their own operations.
const events: object[] = [];

await assert.rejects(collect(client, arrivals(7), events), hasCode("NOT_FOUND"));
assert.deepEqual(events, expected([7, 8]));
await assert.rejects(collect(client, "subscription { unknown }"), (it) => Array.isArray(it));
assert.deepEqual(await collect(client, QUERY), [outcome(await post({ query: QUERY }))]);
assert.equal(connections, 1);
await watch.return?.();

await assert.rejects(collect(connect(), WATCH), hasCode("UNAUTHENTICATED"));
await assert.rejects(collect(connect("wrong"), WATCH), { code: 4403 });
