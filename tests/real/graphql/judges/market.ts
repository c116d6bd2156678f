// The schema and the resolvers of ../market.c, for graphql-js.
import { assertScalarType, buildSchema, Kind } from "graphql";

export const schema = buildSchema(`
  scalar Int64
  enum Level { BRONZE SILVER GOLD }
  type Place { city: String!, height: Float! }
  input PlaceInput { city: String, height: Float }
  type Order { id: Int!, price: Float!, seller: User }

  """Somebody who "buys"."""
  type User {
    id: Int!
    "The name on parcels."
    fullName: String!
    level: Level!, balance: Int64!, score: Float!, nick: String, home: Place, visits: [Place!]!
    neighbour(step: Int): User
    orders(above: Int): [Order!]
  }
  type Sample {
    number: Int!, big: Int64!, real: Float!, flag: Boolean!, text: String!, level: Level!
    maybe: Int, numbers: [Int!]!, texts: [String!]!, levels: [Level!]!
    place: Place, places: [Place!]!
  }
  type Query {
    echo(
      number: Int, big: Int64, real: Float, flag: Boolean, text: String, level: Level
      maybe: Int, numbers: [Int!], texts: [String!], levels: [Level!]
      place: PlaceInput, places: [PlaceInput!]
    ): Sample
    "Finds one user."
    user(id: Int): User
    users(first: Int, count: Int): [User!]
  }
  type Mutation {
    "Its result depends on all earlier calls, and on their order."
    advance(id: Int): User
  }
  type Subscription {
    arrivals(first: Int, count: Int): User
    "Sends one user, and stays open."
    watch(id: Int): User
  }
`);

function readInt64(value: unknown): string {
  const text = typeof value === "number" ? String(value) : value;

  if (typeof text !== "string" || !/^-?\d+$/.test(text)) throw new Error("not an integer");
  if (BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) throw new Error("too large");
  return String(BigInt(text));
}

export const int64 = assertScalarType(schema.getType("Int64"));
int64.coerceInputValue = readInt64;
int64.coerceInputLiteral = (node) =>
  readInt64(node.kind === Kind.INT || node.kind === Kind.STRING ? node.value : null);

type Numbers = Partial<Record<string, number | null>>;

const LIST_MAX = 5;
const PLACES = [
  { city: "Zürich", height: 408.5 },
  { city: "", height: 0 },
  { city: "Baku", height: -28 },
  { city: "Atlantis", height: NaN },
];

function range(first: number, count: number): number[] {
  return Array.from({ length: Math.min(count, LIST_MAX) }, (_, i) => first + i);
}

function orders(first: number, above: number): object[] {
  if (above < 0) throw new Error("no such orders");
  return range(first, (first + 2) % 4)
    .filter((id) => id > above)
    .map((id) => ({ id, price: id % 8 === 7 ? Infinity : id / 3, seller: makeUser(id + 3) }));
}

function makeUser(id: number): object {
  return {
    id,
    fullName: `"User"\n${id}`,
    level: id % 13 === 12 ? 9 : ["BRONZE", "SILVER", "GOLD"][id % 3],
    balance: String(2n ** 63n - 1n - BigInt(id)),
    score: id % 7 === 6 ? NaN : id / 10,
    nick: id % 2 ? "" : null,
    home: PLACES[id % 5],
    visits: PLACES.slice(0, (id % 11) % 5),
    neighbour: ({ step }: Numbers) => findUser(id + (step ?? 0) + 1),
    orders: ({ above }: Numbers) => orders(id, above ?? 0),
  };
}

export function findUser(id: number): object {
  if (id < 0 || id > 1000 || id % 10 === 9) throw new Error("no such user");
  return makeUser(id);
}

/** Protobuf reads a null, and an absent member, as zero. */
function withZeros(given: object, zeros: object): object {
  return { ...zeros, ...Object.fromEntries(Object.entries(given).filter(([, it]) => it != null)) };
}

function echo(given: { place?: object | null; places?: object[] | null }): object {
  const place = (it: object) => withZeros(it, { city: "", height: 0 });
  const scalars = { number: 0, big: "0", real: 0, flag: false, text: "", level: "BRONZE" };

  return {
    ...withZeros(given, { ...scalars, numbers: [], texts: [], levels: [] }),
    place: given.place && place(given.place),
    places: given.places?.map(place) ?? [],
  };
}

let current = 0;

export const rootValue = {
  echo,
  user: ({ id }: Numbers) => findUser(id ?? 0),
  users({ first, count }: Numbers) {
    first ??= 0;
    if (first < 0 || first > 1000) throw new Error("no such users");
    return range(first, count ?? 0).map(makeUser);
  },
  advance({ id }: Numbers) {
    id ??= 0;
    if (id < 0) throw new Error("no way back");
    current = (current * 3 + id + 1) % 101;
    return findUser(current);
  },
};
