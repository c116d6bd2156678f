// Calls a function in WebAssembly: copies an object into its struct, and the reply back.

/** A member of a struct, as cell_macro_member() reads it. */
export interface Member {
  name: string;
  kind: string;
  isList: boolean;
  /** Of an array in the struct; 0 for all else. */
  length: number;
  has?: string;
  count?: string;
  message?: string;
  values?: Record<string, number>;
}

interface Signature {
  name: string;
  input: string;
  output: string;
  messages: Record<string, Member[]>;
}

/** A member with its name in JavaScript, its offsets, and the size of one value. */
interface Field extends Member {
  key: string;
  at: number;
  hasAt: number;
  countAt: number;
  size: number;
}

type Layouts = Map<string | undefined, { size: number; fields: Field[] }>;

const STATUSES = `CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS
  PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED
  INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED`.split(/\s+/);
const CELL_CANCELLED = -1001;
/** The bytes of a pointer, and of a size_t. */
const WORD = 4;
const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;

/** The function returned an error. The message is that of cell_refuse(). */
export class WasmError extends Error {
  /** Such as "INVALID_ARGUMENT". */
  readonly code: string;

  constructor(status: number, text: string) {
    const code = STATUSES[CELL_CANCELLED - status] ?? "UNKNOWN";

    super(text || code);
    this.name = "WasmError";
    this.code = code;
  }
}

/** Microseconds since 1970, from RFC 3339. A Date has only milliseconds. */
function parseTime(text: string): bigint {
  const micros = /\.\d{3}(\d{1,3})/.exec(text)?.[1] ?? "";
  const day = TIME.exec(text)?.[1];

  // Date.parse() would guess a zone, and take the 30th of February.
  if (!day || !new Date(day).toISOString().startsWith(day)) throw new RangeError(text);
  return BigInt(Date.parse(text)) * 1000n + BigInt(micros.padEnd(3, "0"));
}

function formatTime(time: bigint): string {
  const micros = ((time % 1000n) + 1000n) % 1000n;
  const text = new Date(Number((time - micros) / 1000n)).toISOString();

  return text.replace("Z", `${String(micros).padStart(3, "0")}Z`).replace(/(\.000)?000Z/, "Z");
}

/** The bits of VALUE, as the integer type of FIELD reads them. */
function wrap(field: Field, value: bigint): bigint {
  const bits = 8 * field.size;

  return field.kind.startsWith("uint") ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value);
}

function toInteger(field: Field, value: string | number): bigint {
  try {
    const isTime = field.kind === "time";
    const integer = isTime ? parseTime(String(value)) : BigInt(field.values?.[value] ?? value);

    if (wrap(field, integer) === integer) return integer;
  } catch {
    // The error below names the member.
  }
  throw new RangeError(`${field.key}: ${value} is no ${field.kind}`);
}

function requireRoom(field: Field, length: number, room: number): void {
  if (length > room) throw new RangeError(`${field.key}: its length is ${length}, at most ${room}`);
}

/** An item of a list of bytes is a struct cell_bytes: a length, and then the pointer. */
function itemValueAt(field: Field, at: number): number {
  return field.kind === "bytes" ? at + WORD : at;
}

/** One call of one function. */
class Call {
  private readonly exports: WebAssembly.Exports;
  private readonly layouts: Layouts = new Map();

  /** The numbers come in the order of layoutOf() in glue.mjs. */
  constructor(instance: WebAssembly.Instance, { name, messages }: Signature) {
    let index = 0;
    const next = () => this.invoke(`layout_${name}`, index++);

    this.exports = instance.exports;
    for (const [tag, members] of Object.entries(messages)) {
      const size = next();
      const fields = members.map((member) => {
        const key = member.name.replace(/_+(.)/g, (_, letter: string) => letter.toUpperCase());

        return { ...member, key, at: next(), hasAt: next(), countAt: next(), size: next() };
      });

      this.layouts.set(tag, { size, fields });
    }
  }

  run({ name, input, output }: Signature, request: unknown): unknown {
    const call = this.invoke("begin");
    const reply = this.newStruct(output, {});
    const status = this.invoke(`call_${name}`, call, this.newStruct(input, request), reply);

    if (status !== 0) throw new WasmError(status, this.text(this.invoke("refusal")));
    return this.readStruct(output, reply);
  }

  private invoke(name: string, ...values: number[]): number {
    return (this.exports[name] as (...values: number[]) => number)(...values);
  }

  /** An allocation may move the memory, so no view is kept. */
  private view(): DataView {
    return new DataView((this.exports["memory"] as WebAssembly.Memory).buffer);
  }

  private bytes(at: number, length?: number): Uint8Array {
    return new Uint8Array(this.view().buffer, at, length);
  }

  private word(at: number): number {
    return this.view().getUint32(at, true);
  }

  private setWord(at: number, value: number): void {
    this.view().setUint32(at, value, true);
  }

  private text(at: number, room?: number): string {
    const bytes = this.bytes(at, room);
    const end = bytes.indexOf(0);

    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(
      end < 0 ? bytes : bytes.subarray(0, end),
    );
  }

  private allocate(size: number): number {
    const at = this.invoke("allocate", size) >>> 0;

    if (!at) throw new RangeError("WebAssembly is out of memory");
    return at;
  }

  /** A copy with a NUL behind it. */
  private newBytes(bytes: Uint8Array): number {
    const at = this.allocate(bytes.length + 1);

    this.bytes(at).set(bytes);
    return at;
  }

  private newStruct(tag: string | undefined, object: unknown): number {
    const at = this.allocate(this.layouts.get(tag)?.size ?? 0);

    this.writeStruct(tag, at, object);
    return at;
  }

  private writeStruct(tag: string | undefined, base: number, object: unknown): void {
    for (const field of this.layouts.get(tag)?.fields ?? []) {
      const value = (object as Record<string, unknown>)[field.key] ?? undefined;

      if (field.has && value !== undefined) this.view().setUint8(base + field.hasAt, 1);
      if (field.isList) this.writeList(field, base, (value ?? []) as unknown[]);
      else this.writeValue(field, base + field.at, base + field.countAt, value);
    }
  }

  private writeList(field: Field, base: number, items: unknown[]): void {
    let at = base + field.at;

    if (field.length) {
      requireRoom(field, items.length, field.length);
    } else {
      at = this.allocate(items.length * field.size);
      this.setWord(base + field.at, at);
    }
    if (field.count) this.setWord(base + field.countAt, items.length);
    for (const item of items) {
      this.writeValue(field, itemValueAt(field, at), at, item);
      at += field.size;
    }
  }

  /** The length of bytes goes to LENGTH_AT. As in a handler, no text is NULL. */
  private writeValue(field: Field, at: number, lengthAt: number, value: unknown): void {
    if (field.kind === "text" || field.kind === "chars") {
      this.writeText(field, at, (value ?? "") as string);
    } else if (field.kind === "struct") {
      this.writeStruct(field.message, at, value ?? {});
    } else if (value === undefined) {
      return;
    } else if (field.kind === "pointer") {
      this.setWord(at, this.newStruct(field.message, value));
    } else if (field.kind === "bytes") {
      this.setWord(at, this.newBytes(value as Uint8Array));
      this.setWord(lengthAt, (value as Uint8Array).length);
    } else if (field.kind === "block") {
      requireRoom(field, (value as Uint8Array).length, field.size);
      this.bytes(at).set(value as Uint8Array);
    } else {
      this.writeNumber(field, at, value as string | number);
    }
  }

  private writeText(field: Field, at: number, text: string): void {
    const bytes = new TextEncoder().encode(text);

    if (bytes.includes(0)) throw new RangeError(`${field.key}: a text cannot hold a NUL`);
    if (field.kind === "text") {
      this.setWord(at, this.newBytes(bytes));
      return;
    }
    requireRoom(field, bytes.length, field.size - 1);
    this.bytes(at).set(bytes);
  }

  private writeNumber(field: Field, at: number, value: string | number): void {
    const number = new DataView(new ArrayBuffer(8));

    if (field.kind === "float") number.setFloat32(0, Number(value), true);
    else if (field.kind === "double") number.setFloat64(0, Number(value), true);
    else number.setBigInt64(0, toInteger(field, value), true);
    this.bytes(at).set(new Uint8Array(number.buffer, 0, field.size));
  }

  private readStruct(tag: string | undefined, base: number): unknown {
    const object: Record<string, unknown> = {};

    for (const field of this.layouts.get(tag)?.fields ?? []) {
      if (field.has && !this.view().getUint8(base + field.hasAt)) continue;
      if (field.kind === "pointer" && !this.word(base + field.at)) continue;
      if (field.isList) object[field.key] = this.readList(field, base);
      else object[field.key] = this.readValue(field, base + field.at, base + field.countAt);
    }
    return object;
  }

  private readList(field: Field, base: number): unknown[] {
    const first = field.length ? base + field.at : this.word(base + field.at);
    const length = field.count ? this.word(base + field.countAt) : field.length;

    return Array.from({ length }, (_, i) => {
      const at = first + i * field.size;

      return this.readValue(field, itemValueAt(field, at), at);
    });
  }

  private readValue(field: Field, at: number, lengthAt: number): unknown {
    switch (field.kind) {
      case "text":
        return this.word(at) ? this.text(this.word(at)) : "";
      case "chars":
        return this.text(at, field.size);
      case "bytes":
        return this.bytes(this.word(at), this.word(lengthAt)).slice();
      case "block":
        return this.bytes(at, field.size).slice();
      case "struct":
        return this.readStruct(field.message, at);
      case "pointer":
        return this.readStruct(field.message, this.word(at));
      case "float":
        return this.view().getFloat32(at, true);
      case "double":
        return this.view().getFloat64(at, true);
      default:
        return this.readInteger(field, at);
    }
  }

  private readInteger(field: Field, at: number): unknown {
    const bits = this.bytes(at, field.size).reduceRight((sum, it) => (sum << 8n) | BigInt(it), 0n);
    const value = wrap(field, bits);

    if (field.kind === "bool") return value !== 0n;
    if (field.kind === "time") return formatTime(value);
    if (field.kind.endsWith("64")) return String(value);
    const named = Object.entries(field.values ?? {}).find(([, it]) => it === Number(value));

    return named?.[0] ?? Number(value);
  }
}

/** The C library imports system calls. A pure function reaches one only if an assert fails. */
function importsOf(module: WebAssembly.Module): WebAssembly.Imports {
  const imports: WebAssembly.Imports = {};

  for (const it of WebAssembly.Module.imports(module))
    (imports[it.module] ??= {})[it.name] = () => {
      throw new WebAssembly.RuntimeError("the function has aborted");
    };
  return imports;
}

export async function load(url: string) {
  const module = await WebAssembly.compileStreaming(fetch(url));
  const imports = importsOf(module);
  let instance = await WebAssembly.instantiate(module, imports);

  return {
    bind: (signature: Signature) => (request: unknown) => {
      try {
        return new Call(instance, signature).run(signature, request);
      } catch (error) {
        // A crash leaves the stack and the heap in any state.
        if (!(error instanceof WasmError)) instance = new WebAssembly.Instance(module, imports);
        throw error;
      }
    },
  };
}
