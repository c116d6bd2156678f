// Generated types must match the library's objects, and the codec must refuse all else.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as protobuf from "@bufbuild/protobuf";
import { messageCodec } from "cell-runtime";
import * as awkward from "./gen/awkward.js";
import { ValuesSchema } from "./gen/conformance.js";
import { createGreeterService, unimplementedGreeterHandlers } from "./gen/greeter.js";
import { InheritedSchema2, Mode, Record_Schema } from "./gen/legacy.js";

const values = messageCodec(protobuf, ValuesSchema);

/** Checks that a message arrives as it was sent, and returns it. */
function roundTrip<Desc extends protobuf.DescMessage>(
  schema: Desc,
  init: protobuf.MessageInitShape<Desc>,
): protobuf.MessageShape<Desc> {
  const codec = messageCodec<unknown, protobuf.MessageShape<Desc>>(protobuf, schema);
  const message = codec.decode(codec.encode(init));
  assert.deepEqual(message, protobuf.create(schema, init));
  assert.deepEqual(codec.encode(message), codec.encode(init));
  return message;
}

test("properties have the library's names", () => {
  roundTrip(awkward.MembersSchema, { constructor$: "a", toString$: "b", valueOf$: "c" });
  roundTrip(awkward.ItemSchema, {
    camelCase: 1,
    UPPERCASE: 2,
    Leading: 3,
    trailing: 4,
    twoBars3d: 5,
    kinds: { true: 1 },
    type: { case: "large", value: { class: "a", None: "b" } },
  });
});

test("well-known types have the library's forms", () => {
  roundTrip(awkward.WellKnownSchema, {
    struct: { list: [1, "a", null, { yes: true }] },
    values: { a: { kind: { case: "structValue", value: { fields: {} } } } },
    times: [{ seconds: 1n }],
    number: 0n,
    blobs: [{ value: Uint8Array.of(0) }],
  });
  assert.throws(
    () => messageCodec(protobuf, awkward.WellKnownSchema).encode({ struct: { a: [1n] } }),
    /struct\["a"\]\[0\]: expected a JSON value/,
  );
});

test("proto2 has defaults, groups and required fields", () => {
  const record = roundTrip(Record_Schema, {
    id: 1,
    big: "9007199254740993",
    extra: { flag: true },
    mode: Mode.PLAIN,
    "3d": 3,
  });
  assert.equal(record.label, "none");
  assert.throws(() => roundTrip(Record_Schema, {}), /required/);
});

test("members of Object are not taken for data", () => {
  assert.equal(messageCodec(protobuf, InheritedSchema2).encode({}).length, 0);
  roundTrip(ValuesSchema, { byName: { ["__proto__"]: 1n } });
});

test("keeps -0.0, a byte order mark and unknown fields", () => {
  roundTrip(ValuesSchema, { fDouble: -0, fFloat: -0, fString: "\ufeffa" });
  const unknown = Uint8Array.of(0xf8, 0x07, 1);
  assert.deepEqual(values.encode(values.decode(unknown)), unknown);
});

test("a missing handler or a wrong type does not compile", () => {
  // @ts-expect-error: three handlers are missing
  createGreeterService({ greet: () => ({}) });
  // @ts-expect-error: an int64 is a bigint
  assert.throws(() => roundTrip(ValuesSchema, { fInt64: 1 }));
});

test("a wrong value is refused with its path", () => {
  const cycle: Record<string, unknown> = {};
  cycle.child = cycle;
  const cases: [unknown, RegExp][] = [
    [undefined, /Values: expected an object, got undefined/],
    [{ children: [{}, { fInt64: 1 }] }, /Values\.children\[1\]\.fInt64: .*bigint.*the number 1/],
    [{ fString: 5 }, /fString: expected a string/],
    [{ fString: "\ud800" }, /fString: .*lone surrogate/],
    [{ fBool: "false" }, /fBool: expected a boolean/],
    [{ fInt32: 1.5 }, /fInt32: expected an integer/],
    [{ fUint64: -1n }, /fUint64: expected a bigint from 0/],
    [{ fFloat: 1e39 }, /fFloat: .*range/],
    [{ fBytes: "a" }, /fBytes: expected a Uint8Array/],
    [{ color: "RED" }, /color: expected an integer/],
    [{ texts: "a" }, /texts: expected an array/],
    [{ byName: new Map() }, /byName: .*instance of Map/],
    [{ byNumber: { "1x": {} } }, /byNumber\["1x"\]: expected a bigint/],
    [{ f_int32: 1 }, /f_int32: no such field; write fInt32/],
    [{ oneText: "a" }, /oneText: no such field; write choice/],
    [{ choice: { oneText: "a" } }, /choice: expected \{ case/],
    [{ choice: { case: "oneText", value: 1 } }, /choice\.oneText: expected a string/],
    [{ child: protobuf.create(awkward.BoxSchema) }, /child: .*got a cell\.awkward\.v1\.Box/],
    [cycle, /nested more than 100 deep/],
  ];
  for (const [value, message] of cases) assert.throws(() => values.encode(value), message);
});

test("a wrong encoding is refused with its path", () => {
  for (const [hex, message] of Object.entries({
    "9a01037201ff": /Values\.child\.fString: .*UTF-8/,
    ca01030a01ff: /byName\.key: .*UTF-8/,
    "0a020801": /fInt32: expected wire type 0, got 2/,
    "9a0102720161": /child\.fString: the data is cut off/,
  })) {
    assert.throws(() => values.decode(Buffer.from(hex, "hex")), message);
  }
});

test("the base handlers answer UNIMPLEMENTED", () => {
  const { greet, greetEach } = unimplementedGreeterHandlers;
  for (const handler of [greet, greetEach])
    assert.throws(handler as () => unknown, { code: "UNIMPLEMENTED" });
});
