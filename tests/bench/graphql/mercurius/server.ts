// The resolvers of schema.graphql in Mercurius. Their data is in memory.
import { readFileSync } from "node:fs";
import fastify from "fastify";
import mercurius from "mercurius";

const USERS = 100;
const ORDERS_EACH = 3;

const users = Array.from({ length: USERS }, (_, id) => ({
  id,
  name: `Customer ${id}`,
  email: `customer${id}@example.com`,
}));
const orders = users.map((user) =>
  Array.from({ length: ORDERS_EACH }, (_, j) => {
    const n = user.id * ORDERS_EACH + j;
    return { id: 1000 + n, quantity: 1 + j, paid: j > 0, productId: n };
  }),
);
const products = Array.from({ length: USERS * ORDERS_EACH }, (_, id) => ({
  id,
  title: `Product number ${id}`,
  price: (100 * id + 99) / 100,
}));

// No parent occurs twice, so the loader's cache would only cost time.
function batch<Parent>(find: (parent: Parent) => unknown) {
  return {
    loader: (queries: { obj: Parent }[]) => Promise.resolve(queries.map(({ obj }) => find(obj))),
    opts: { cache: false },
  };
}

const [schemaPath, host, port] = process.argv.slice(2);
const app = fastify();
await app.register(mercurius, {
  schema: readFileSync(schemaPath, "utf8"),
  jit: 1,
  resolvers: {
    Query: { users: (_: unknown, { first }: { first: number }) => users.slice(0, first) },
  },
  loaders: {
    User: { orders: batch((user: { id: number }) => orders[user.id]) },
    Order: { product: batch((order: { productId: number }) => products[order.productId]) },
  },
});
await app.listen({ host, port: Number(port) });
