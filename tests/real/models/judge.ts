// Reads one order a line. Prints zod's copy of it or null, and the verdicts of ajv.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { z } from "zod";
import { Order } from "./models/order.js";

const schema = JSON.parse(readFileSync("models/order.schema.json", "utf8")) as object;
const standard = new Ajv2020({ strict: false }).compile(schema);
const exact = new Ajv2020({ strict: true })
  .addKeyword({
    keyword: "x-bytes",
    type: "string",
    validate: ([min, max]: [number, number], text: string): boolean =>
      Buffer.byteLength(text) >= min && Buffer.byteLength(text) <= max,
  })
  .compile(schema);

for (const line of readFileSync(0, "utf8").trimEnd().split("\n")) {
  const message: unknown = JSON.parse(line);
  const order = Order.safeParse(message);
  const copy = order.success ? JSON.stringify(z.encode(Order, order.data)) : null;
  console.log(JSON.stringify([copy, exact(message), standard(message)]));
}
