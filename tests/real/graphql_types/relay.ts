// Relay's runtime runs what its compiler made of relay/Fleet.js.
import assert from "node:assert/strict";
import relay from "relay-runtime";
import { post } from "./door.js";
import deletion from "./relay/__generated__/FleetDeleteMutation.graphql.js";
import search from "./relay/__generated__/FleetSearchQuery.graphql.js";
import refetch from "./relay/__generated__/FleetShipQuery.graphql.js";

const records = new relay.RecordSource();
const environment = new relay.Environment({
  network: relay.Network.create(({ text }, variables) => post({ query: text, variables })),
  store: new relay.Store(records),
});

await relay.fetchQuery(environment, refetch, { id: "7" }).toPromise();
assert.equal(records.get("7").name, "Falcon");

await relay.fetchQuery(environment, search, {}).toPromise();
assert.equal(records.get("p1").age, 32);

await new Promise((onCompleted, onError) =>
  relay.commitMutation(environment, { mutation: deletion, variables: { id: "7" }, onCompleted, onError }),
);
assert.equal(records.get("7"), null);
