// Uses the generated client as a page would. It logs what it sees.
import { createClient, HttpError, type Order2 } from "./shop.js";

const query = new URLSearchParams(location.search);
const shop = createClient(query.get("base") ?? "", { headers: { authorization: "secret" } });

async function step(name: string, work: () => Promise<unknown>): Promise<void> {
  try {
    console.log(`saw ${name}: ${JSON.stringify(await work())}`);
  } catch (error) {
    const fields = error instanceof HttpError && error.problem?.errors?.map((it) => it.field);

    console.log(
      error instanceof HttpError
        ? `saw ${name}: ${error.status} ${fields ?? error.problem?.detail ?? JSON.stringify(error.body)}`
        : `saw ${name}: ${(error as Error).name}`,
    );
  }
}

async function all<Item>(items: AsyncIterable<Item>, most = Infinity): Promise<Item[]> {
  const list: Item[] = [];

  for await (const item of items) if (list.push(item) === most) break;
  return list;
}

await step("call", async () => {
  const order: Order2 = await shop.placePostOrders({ id: "9007199254740993", email: "a@b.cd" });

  return shop.placePutOrdersId({ id: order.id ?? 0 }, { email: "c@d.ef" });
});
await step("query", () => shop.find({ text: "a&é", tags: ["x", "y"], "page.size": 3, "x-shop": "n" }));
await step("path", () => shop.say({ text: "a b/c?%2F" }));
await step("dots", () => shop.say({ text: "../orders" }));
await step("no body", () => shop.cancel({ id: 1 }));
await step("refusal", () => shop.cancel({ id: 2 }));
await step("rule", () => shop.placePostOrders({ email: "a@b.cd", lines: [{ item: "tea", count: 100 }] }));
await step("style", () => shop.copy({ order: { email: "a@b.cd", placed_at: "never" } }));
await step("upload", () => shop.upload({ file: new File([new Uint8Array(3e6)], "a.bin"), title: "t" }));
await step("download", async () => (await shop.download({ n: 2 })).text());
await step("events", () => all(shop.follow({ n: 2 })));
await step("late error", () => all(shop.follow({ n: 2, fails: true })));
await step("socket", async () => {
  const socket = await shop.talk();

  socket.send({ text: "one" });
  socket.send({ text: "two" });
  return all(socket, 2);
});
await step("socket error", async () => {
  const socket = await shop.talk();

  socket.send({});
  return all(socket);
});
await step("plain", () => createClient(query.get("base") ?? "").say({ text: "no preflight" }));
console.log("the page is done");

export function mistakes(): void {
  // @ts-expect-error: the rule validate::email makes the member required
  void shop.placePostOrders({});
  // @ts-expect-error: validate::one_of does not list it
  void shop.placePostOrders({ email: "a@b.cd", delivery: "ship" });
  // @ts-expect-error: a reply has no such member
  void shop.find().then((it) => it.txet);
}
