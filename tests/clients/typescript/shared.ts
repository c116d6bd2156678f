// The parts that the conformance client and server share. See conformance.proto.
import { ConformanceClient, type Values } from "./gen/conformance.js";

const clients = new Map<string, ConformanceClient>();

export function clientOf(cell: string): ConformanceClient {
  const client = clients.get(cell) ?? new ConformanceClient(cell);
  clients.set(cell, client);
  return client;
}

const hex = (value: string | Uint8Array): string => `x${Buffer.from(value).toString("hex")}`;
const list = (items: (string | number | bigint)[]): string => `[${items.join(",")}]`;
const nested = (values: Values): string => `(${describe(values)})`;

function float(value: number): string {
  return Number.isNaN(value) ? "nan" : new Uint32Array(Float32Array.of(value).buffer).join();
}

function double(value: number): string {
  return Number.isNaN(value) ? "nan" : new BigUint64Array(Float64Array.of(value).buffer).join();
}

export function describe(values: Values): string {
  const { choice } = values;
  return [
    values.fInt32,
    values.fInt64,
    values.fUint32,
    values.fUint64,
    values.fSint32,
    values.fSint64,
    values.fFixed32,
    values.fFixed64,
    values.fSfixed32,
    values.fSfixed64,
    Number(values.fBool),
    float(values.fFloat),
    double(values.fDouble),
    hex(values.fString),
    hex(values.fBytes),
    values.color,
    values.maybeNumber ?? "-",
    values.maybeText === undefined ? "-" : hex(values.maybeText),
    values.child ? nested(values.child) : "-",
    list(values.numbers),
    list(values.doubles.map(double)),
    list(values.texts.map(hex)),
    list(values.colors),
    list(values.children.map(nested)),
    list(Object.entries(values.byName).map(([key, value]) => `${hex(key)}:${value}`)),
    list(Object.entries(values.byNumber).map(([key, value]) => `${key}:${nested(value)}`)),
    choice.case === "oneNumber" ? choice.value : "-",
    choice.case === "oneText" ? hex(choice.value) : "-",
    choice.case === "oneChild" ? nested(choice.value) : "-",
  ].join(" ");
}
