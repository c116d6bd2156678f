// graphql-js runs the schema of galaxy.c too. Both must give the same schema and answers.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as gql from "graphql";
import { outcome, post, type Request } from "./door.js";

const common = `
  id: String!
  name: String
  friends: [Character]
  appearsIn: [Episode]
  secretBackstory: String`;

const schema = gql.buildSchema(`
  enum Episode { NEW_HOPE EMPIRE JEDI }
  interface Character { ${common} }
  type Human implements Character { ${common} homePlanet: String }
  type Droid implements Character { ${common} primaryFunction: String }
  type Query {
    hero(episode: Episode): Character
    human(id: String!): Human
    droid(id: String!): Droid
  }`);

const cast = new Map<string, { __typename: string }>();

function add(id: number, name: string, friends: number[], more: object) {
  const character = {
    __typename: id < 2000 ? "Human" : "Droid",
    id: String(id),
    name,
    appearsIn: ["NEW_HOPE", "EMPIRE", "JEDI"],
    friends: () => friends.map((it) => cast.get(String(it))),
    secretBackstory: () => new Error("secretBackstory is secret."),
    ...more,
  };

  cast.set(character.id, character);
}

add(1000, "Luke Skywalker", [1002, 1003, 2000, 2001], { homePlanet: "Tatooine" });
add(1001, "Darth Vader", [1004], { homePlanet: "Tatooine" });
add(1002, "Han Solo", [1000, 1003, 2001], {});
add(1003, "Leia Organa", [1000, 1002, 2000, 2001], { homePlanet: "Alderaan" });
add(1004, "Wilhuff Tarkin", [1001], { appearsIn: ["NEW_HOPE"] });
add(2000, "C-3PO", [1000, 1002, 1003, 2001], { primaryFunction: "Protocol" });
add(2001, "R2-D2", [1000, 1002, 1003], { primaryFunction: "Astromech" });

const finder =
  (type: string) =>
  ({ id }: { id: string }) =>
    cast.get(id)?.__typename === type ? cast.get(id) : null;

const rootValue = {
  hero: ({ episode }: { episode?: string }) => cast.get(episode === "EMPIRE" ? "1000" : "2001"),
  human: finder("Human"),
  droid: finder("Droid"),
};

// ---- the schema ----

const print = (it: gql.GraphQLSchema) => gql.printSchema(gql.lexicographicSortSchema(it));
const { data } = await post<gql.IntrospectionQuery>({ query: gql.getIntrospectionQuery() });
const sdl = execFileSync("cell", ["graphql", "schema"], { encoding: "utf8" });

assert.ok(data);
assert.equal(print(gql.buildClientSchema(data)), print(schema));
assert.equal(print(gql.buildSchema(sdl)), print(schema));

// ---- the answers ----

/** Returns whether the request is valid. */
async function compare(request: Request) {
  const { query: source, variables: variableValues } = request;
  const theirs = await gql.graphql({ schema, rootValue, source, variableValues });
  const ours = await post(request);
  const details = ({ data, errors }: typeof ours | typeof theirs) =>
    data && errors?.map((it) => JSON.stringify([it.path, it.message, it.locations?.[0]])).sort();

  assert.deepEqual(outcome(ours), outcome(theirs), JSON.stringify([request, ours, theirs]));
  assert.deepEqual(details(ours), details(theirs), source);
  return "data" in theirs;
}

for (const id of ["1000", "1002", "2001", "not a valid id", null]) {
  const query = "query($id: String!) { human(id: $id) { name homePlanet } droid(id: $id) { name } }";

  await compare({ query, variables: { id } });
}
await compare({ query: "{ hero { name friends { name appearsIn friends { name } } } }" });
await compare({ query: "{ main: hero { story: secretBackstory friends { secretBackstory } } }" });
await compare({ query: "{ human { name } }" });
await compare({ query: "{ hero }" });

let seed = 1;

function pick<T>(...choices: T[]): T {
  seed = (seed * 48271) % 2147483647;
  return choices[seed % choices.length];
}

/** Few aliases, so that fields often merge or conflict. Some selections are invalid. */
function selections(type: string, depth: number, fragments: string[]): string {
  const own = { Human: "homePlanet", Droid: "primaryFunction" }[type] ?? "name";
  const alias = () => pick("", "", "", "", "a: ", "b: ");
  const leaf = () => alias() + pick("id", "name", "appearsIn", "secretBackstory", "__typename", own, own);
  const friends = () => `${alias()}friends ${selections("Character", depth - 1, fragments)}`;
  const fragment = () => {
    const on = pick("Character", type, type === "Droid" ? type : "Human", type === "Human" ? type : "Droid");
    const body = `on ${on} ${selections(on, depth - 1, fragments)}`;

    if (pick(true, false)) return `... ${body}`;
    return `...F${fragments.push(`fragment F${fragments.length + 1} ${body}`)}`;
  };
  const one = depth ? () => pick(leaf, friends, fragment, fragment)() : leaf;

  return `{ ${Array.from({ length: pick(1, 2, 2, 3) }, one).join(" ")} }`;
}

const REQUESTS = 3000;
let valid = 0;

for (let i = 0; i < REQUESTS; i++) {
  const fragments: string[] = [];
  const [root, type] = pick(
    ["hero", "Character"],
    ["hero(episode: EMPIRE)", "Character"],
    ['human(id: "1003")', "Human"],
    ['droid(id: "2000")', "Droid"],
  );
  const body = selections(type, 3, fragments);

  if (await compare({ query: `{ ${root} ${body} } ${fragments.join(" ")}` })) valid++;
}
assert.ok(valid > REQUESTS / 2 && valid < REQUESTS * 0.95, `${valid} are valid`);
console.log(`# ${REQUESTS} generated requests agree with graphql-js; ${valid} are valid`);
