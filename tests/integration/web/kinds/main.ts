import { type All, WasmError, copyAll, print, squares } from "../build/web.gen/wasm";

function same(got: unknown, wanted: unknown) {
  if (JSON.stringify(got) !== JSON.stringify(wanted))
    throw new Error(`${JSON.stringify(got)} is not ${JSON.stringify(wanted)}`);
}

function failure(work: () => unknown) {
  try {
    return work();
  } catch (error) {
    return error instanceof WasmError ? `${error.code} ${error.message}` : String(error);
  }
}

const all: All = {
  flag: true,
  count: 4294967295,
  low: "-9223372036854775808",
  high: "18446744073709551615",
  half: 0.5,
  real: 6.25,
  color: "GREEN",
  seenAt: "1969-12-31T23:59:59.999998Z",
  code: "abc",
  block: Uint8Array.of(1, 2),
  data: Uint8Array.of(0, 255, 0),
  maybe: 0,
  inner: { x: -1, label: "Grüße 🌍" },
  other: { x: 2, label: "long".repeat(1 << 20) },
  points: [
    { x: 3, label: "" },
    { x: 4, label: "d" },
  ],
  words: ["", "two"],
  parts: [Uint8Array.of(7, 8, 9), Uint8Array.of()],
};
const empty = copyAll({});

same(copyAll(all), all);
same(print(all).label, "-9223372036854775808 2.5 5 -2 two 3 8");
same(["maybe" in empty, "other" in empty, empty.words], [false, false, []]);
same(empty.seenAt, "1970-01-01T00:00:00Z");
same(
  failure(() => copyAll({ count: -1 })),
  "RangeError: count: -1 is no uint32",
);
same(copyAll({ seenAt: "2031-01-31T23:30:00-01:00" }).seenAt, "2031-02-01T00:30:00Z");
for (const seenAt of ["2031-02-30T10:30:00Z", "2031-01-06T10:30:00", "room 1"])
  same(
    failure(() => copyAll({ seenAt })),
    `RangeError: seenAt: ${seenAt} is no time`,
  );
same(
  failure(() => copyAll({ code: "abcd" })),
  "RangeError: code: its length is 4, at most 3",
);
same(
  failure(() => squares({ x: -2 })),
  "OUT_OF_RANGE -2 is negative",
);
same(
  failure(() => squares({ x: 13 })),
  "RuntimeError: the function has aborted",
);
same(squares({ x: 10000 }).points[9999], { x: 99980001, label: "" });
console.log("all pass");
