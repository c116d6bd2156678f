// usage: cases.mjs N
// Writes a random ABI, its part of answer.c, N questions of each kind, and the answers of ethers.
import { writeFileSync } from "node:fs";
import { formatUnits, Indexed, Interface, keccak256, ParamType, Transaction, Wallet } from "ethers";
import { address, below, blob, bytes, number, pick, times, type, value } from "./random.mjs";

/** @typedef {[question: unknown[], answer: unknown[]]} Case */

// The ABI is small, since a macro has only 2 seconds, also on a busy machine.
const shapes = times(5, (n) => {
  const types = times(1 + below(5), (i) => ParamType.from(`${type(4)} m${i}`));
  const members = types.map((it) => it.format("full"));
  // ethers cannot index arrays and tuples.
  const indexed = types.map((it, i) => i < 3 && !it.isArray() && !it.isTuple() && below(2));
  const hashed = types.map((it, i) => indexed[i] && ["string", "bytes"].includes(it.type));
  const abi = new Interface([
    `function f${n}(${members.join()})`,
    `error E${n}(${members.join()})`,
    `event V${n}(${members.map((it, i) => (indexed[i] ? it.replace(" ", " indexed ") : it)).join()})`,
    `function g${n}(${members.map((it, i) => (hashed[i] ? "bytes32" : it)).join()})`,
  ]);
  return { n, types, abi };
});

/** C that reads the words of a value into PLACE.
 * @param {ParamType} of @param {string} place @returns {string} */
function reader(of, place) {
  const i = `i${place.length}`;
  if (of.isArray()) {
    const item = reader(of.arrayChildren, `ITEM(${place}, ${i})`);
    if (of.arrayLength < 0) return `READ_LIST(${place}); EACH(${i}, ${place}.n) { ${item} }`;
    return `EACH(${i}, ${of.arrayLength}) { ${item} }`;
  }
  if (of.isTuple()) return of.components.map((it) => reader(it, `${place}.${it.name}`)).join("\n");
  if (/^bytes\d/.test(of.type)) return `read_block(${place}.bytes, sizeof ${place});`;
  return `READ(${place});`;
}

/** @param {typeof shapes[number]} shape */
function source({ n, types }) {
  /** @param {string} name */
  const members = (name) => types.map((it) => `${name}.${it.name}`).join();
  return `static void shape${n}(void)
{
	struct c_e${n}_error in, error;
	struct c_v${n}_event event;

	${types.map((it) => reader(it, `in.${it.name}`)).join("\n")}
	PRINT_CALL(c_f${n}_encode, ${members("in")});
	must(c_e${n}_error_decode(call, read_bytes(), &error));
	PRINT_CALL(c_f${n}_encode, ${members("error")});
	must(c_v${n}_event_decode(call, read_log(), &event));
	PRINT_CALL(c_g${n}_encode, ${members("event")});
}\n`;
}

/** C encodes the values. It also decodes an error and an event, and encodes those again.
 * @returns {Case} */
function encoding() {
  const { n, types, abi } = pick(shapes);
  const words = ["encode", n];
  const values = types.map((it) => value(it, words));
  const data = abi.encodeFunctionData(`f${n}`, values);
  const log = abi.encodeEventLog(`V${n}`, values);
  const logged = abi
    .decodeEventLog(`V${n}`, log.data, log.topics)
    .map((/** @type {unknown} */ it) => (Indexed.isIndexed(it) ? it.hash : it));
  const topics = `0x${log.topics.map((it) => it.slice(2)).join("")}`;
  return [
    [...words, abi.encodeErrorResult(`E${n}`, values), topics, log.data],
    [data, data, abi.encodeFunctionData(`g${n}`, logged)],
  ];
}

/** @returns {Case} */
function signature() {
  const wallet = new Wallet(bytes(32));
  const fee = number(256);
  const tip = number(256) % (fee + 1n);
  const accessList = times(below(3), () => ({
    address: address(),
    storageKeys: times(below(3), () => bytes(32)),
  }));
  const common = {
    chainId: number(64) || 1n,
    nonce: Number(number(53)),
    gasLimit: number(64),
    to: address(),
    value: number(256),
    data: below(1000) ? blob() : bytes(65536),
  };
  const fees = { type: 2, maxFeePerGas: fee, maxPriorityFeePerGas: tip, accessList };
  const transaction = Transaction.from({ ...common, ...fees });
  transaction.signature = wallet.signingKey.sign(transaction.unsignedHash);
  const access = accessList.flatMap((it) => [it.address, it.storageKeys.length, ...it.storageKeys]);
  const raw = transaction.serialized;
  return [
    ["sign", wallet.privateKey, ...Object.values(common), fee, tip, accessList.length, ...access],
    [wallet.address, raw, keccak256(raw)],
  ];
}

/** @returns {Case} */
function arithmetic() {
  const a = number(256);
  const b = number(256);
  const signed = BigInt.asIntN(256, a);
  const decimals = below(81);
  const text = formatUnits(signed, decimals);
  const results = [a + b, a - b, a * b, b ? a / b : -1n, b ? a % b : -1n];
  const checked = results.map((it) => (it === BigInt.asUintN(256, it) ? it : "OUT_OF_RANGE"));
  return [
    ["compute", a, `0x${b.toString(16)}`, decimals, text],
    [...checked, signed, text.replace(/\.0$/, "")],
  ];
}

const cases = [encoding, signature, arithmetic].flatMap((make) =>
  times(Number(process.argv[2]), make),
);
const table = `static void (*const shapes[])(void) = { ${shapes.map(({ n }) => `shape${n}`).join()} };\n`;
writeFileSync(
  "random.json",
  new Interface(shapes.flatMap(({ abi }) => abi.fragments)).formatJson(),
);
writeFileSync("shapes.h", shapes.map(source).join("") + table);
writeFileSync("questions", cases.map(([words]) => `${words.join(" ")}\n`).join(""));
writeFileSync("expected", cases.map(([, words]) => ` ${words.join(" ")}\n`).join(""));
