// Random requests for a schema. SEED in the environment repeats them.
import * as gql from "graphql";
import type { Request } from "./door.js";
import { schema } from "./market.js";

let state = Number(process.env.SEED ?? 1);

/** A number below N, by Lehmer's generator. The seed must be positive. */
function draw(n: number): number {
  state = (state * 48271) % (2 ** 31 - 1);
  return state % n;
}

const percent = (chance: number) => draw(100) < chance;
const pick = <T>(items: readonly T[]) => items[draw(items.length)] as T;
const times = <T>(n: number, make: () => T) => Array.from({ length: n }, make);

const VALUES: Record<string, readonly unknown[]> = {
  Int: [...Array(30).keys(), -1, -(2 ** 31), 2 ** 31 - 1],
  Int64: ["9223372036854775807", "-9223372036854775808", "9007199254740993", 0, -7, 2 ** 40],
  Float: [0, 3, -0.1, 1 / 3, 1e21, 5e-324, 1.7976931348623157e308, 2 ** 64],
  String: ["", "plain", 'a "b" \\ /', "é😀\u2028", "\t\n\u0001\u007f"],
  Boolean: [true, false],
  Level: ["BRONZE", "SILVER", "GOLD"],
};
// Spellings that JSON.stringify does not give.
const LITERALS: Record<string, readonly string[]> = {
  Int64: ["9223372036854775807", "-9007199254740993"],
  Int: ["-0"],
  Float: ["123456789012345678901234567890", "1E3", "-2.50e-2"],
  String: [
    '"\\u{1F600}\\ud83d\\ude00\\u00E9\\/"',
    '"""\r\n   a\n\n  \\""" \\n\n """',
    '""" a\n b"""',
  ],
};
const WRONG_VALUES = [
  null,
  1.5,
  2 ** 31,
  1e30,
  "7",
  "x",
  "",
  true,
  [null],
  [[1]],
  {},
  { town: "" },
];
const WRONG_LITERALS = [
  "null",
  "1.5",
  "1.0",
  "{ city: null, city: null }",
  "2147483648",
  '"GOLD"',
  "IRON",
  "[null]",
  "[[1]]",
  "{}",
  "$no",
  "9223372036854775808",
];
const WRONG_TYPES = ["Int", "[Int]", "Boolean", "String!", "User", "Place", "Level", "Nothing"];
const WRONG_DIRECTIVES = ["@skip", "@none", "@deprecated", "@skip(if: true) @skip(if: true)"];
const STRAY_TOKENS = [
  "",
  "{",
  "}",
  "(",
  ")",
  "[",
  "!",
  ":",
  "...",
  "on",
  "$",
  '"',
  "01",
  "1.",
  "?",
];
const IGNORED = ["\n", "\r\n", "\r", ",", "\t", "\ufeff", " # é😀 {\n"];

// The words of built-in descriptions and the order of types are free; schema.ts checks the rest.
// graphql-js also has experimental parts in __Schema and __Directive.
const FREE_FIELDS = ["description", "types", "directives"];
const TYPE_NAMES = [...Object.keys(schema.getTypeMap()), "ID", "Nothing"].filter(
  (name) => !/^__(Schema|Directive)/.test(name),
);

type Field = gql.GraphQLField;

class Generator {
  private readonly definitions: string[] = [];
  private readonly variables: Record<string, unknown> = {};
  private readonly fragments: { name: string; type: string; depth: number; text: string }[] = [];
  /** The arguments of each key. A key that comes again has the same, so the fields merge. */
  private readonly arguments = new Map<string, string>();
  private mayFault = percent(50);
  private fieldsLeft = 40;
  private nFragments = 0;

  /** A request has at most one deliberate fault, so that no other hides it. */
  private fault(chance = 1): boolean {
    if (!this.mayFault || !percent(chance)) return false;
    this.mayFault = false;
    return true;
  }

  private json(type: gql.GraphQLInputType): unknown {
    if (this.fault(8)) return pick(WRONG_VALUES);
    if (gql.isNonNullType(type)) type = type.ofType;
    else if (percent(10)) return null;
    if (gql.isListType(type)) {
      const item = type.ofType;

      return percent(20) ? this.json(item) : times(draw(4), () => this.json(item));
    }
    if (!gql.isInputObjectType(type)) return pick(VALUES[type.name] ?? []);
    const fields = Object.values(type.getFields()).filter(() => percent(70));

    return Object.fromEntries(fields.map((it) => [it.name, this.json(it.type)]));
  }

  private variable(wanted: gql.GraphQLInputType): string {
    const name = `v${this.definitions.length}`;
    const hasDefault = percent(30);
    const isNullable = (hasDefault || !gql.isNonNullType(wanted)) && percent(70);
    const nullable = gql.getNullableType(wanted);
    const type = isNullable ? nullable : new gql.GraphQLNonNull(nullable);
    let text = `$${name}: ${this.fault(4) ? pick(WRONG_TYPES) : String(type)}`;

    if (hasDefault) text += ` = ${this.literal(gql.isNonNullType(wanted) ? wanted : type, true)}`;
    this.definitions.push(this.fault() ? `${text} ${text}` : text);
    if (hasDefault || isNullable ? percent(70) : !this.fault(3))
      this.variables[name] = this.json(type);
    return `$${name}`;
  }

  private literal(type: gql.GraphQLInputType, isConstant = false): string {
    if (this.fault(3)) return pick(WRONG_LITERALS);
    if (!isConstant && percent(25)) return this.variable(type);
    if (gql.isNonNullType(type)) type = type.ofType;
    else if (percent(5)) return "null";
    if (gql.isListType(type)) {
      const item = type.ofType;

      if (percent(20)) return this.literal(item, true);
      return `[ ${times(draw(4), () => this.literal(item, isConstant)).join(" ")} ]`;
    }
    if (gql.isInputObjectType(type))
      return `{ ${this.inputs(Object.values(type.getFields()), isConstant)} }`;
    const spellings = LITERALS[type.name];
    const value = pick(VALUES[type.name] ?? []);

    if (spellings && percent(30)) return pick(spellings);
    return gql.isEnumType(type) ? String(value) : JSON.stringify(value);
  }

  private inputs(all: readonly { name: string; type: gql.GraphQLInputType }[], isConstant = false) {
    const given = all
      .filter(() => percent(75))
      .map((it) => `${it.name}: ${this.literal(it.type, isConstant)}`);

    if (given.length && this.fault(4)) given.push(percent(70) ? pick(given) : "unknown: 1");
    return (percent(50) ? given : given.reverse()).join(" ");
  }

  private directives(): string {
    if (this.fault()) return pick(WRONG_DIRECTIVES);
    return [gql.GraphQLSkipDirective, gql.GraphQLIncludeDirective]
      .filter(() => percent(7))
      .map((it) => `@${it.name}(if: ${this.literal(new gql.GraphQLNonNull(gql.GraphQLBoolean))})`)
      .join(" ");
  }

  private argumentsOf(key: string, field: Field): string {
    let text = this.arguments.get(key);

    if (text === undefined || (text && this.fault(20))) {
      text = field.name === "__type" ? `name: "${pick(TYPE_NAMES)}"` : this.inputs(field.args);
      this.arguments.set(key, text);
    }
    return text && `( ${text} )`;
  }

  private field(parent: gql.GraphQLObjectType, depth: number): string {
    const isLeaf = (it: Field) => gql.isLeafType(gql.getNamedType(it.type));
    const all = Object.values(parent.getFields()).filter((it) => !FREE_FIELDS.includes(it.name));

    if (parent === schema.getQueryType() && percent(40))
      all.push(gql.TypeMetaFieldDef, gql.TypeMetaFieldDef, gql.SchemaMetaFieldDef);
    const wantsLeaf = this.fieldsLeft-- <= 0 || depth <= 0 || (all.some(isLeaf) && percent(60));
    const choices = all.filter((it) => isLeaf(it) === wantsLeaf);
    const field =
      choices.length && percent(95)
        ? pick(choices)
        : pick([gql.TypeNameMetaFieldDef, ...all.filter(isLeaf)]);
    const type = gql.getNamedType(field.type);
    let head = field.name;

    if (this.fault()) return pick(["unknown", head, `${head} { id }`, "id id: __typename"]);
    if (percent(25)) head = `${head}${draw(3)}: ${head}`;
    head += `${this.argumentsOf(head, field)} ${this.directives()}`;
    if (!gql.isObjectType(type)) return head;
    // A list counts twice, which keeps the cost below its limit.
    return `${head} ${this.selections(type, depth - (String(field.type).includes("[") ? 2 : 1))}`;
  }

  private condition(type: gql.GraphQLObjectType): string {
    return `on ${this.fault(3) ? pick(WRONG_TYPES) : type.name}`;
  }

  private fragment(type: gql.GraphQLObjectType, depth: number): string {
    const known = this.fragments.filter((it) => it.type === type.name && it.depth <= depth);

    if (this.fault(2)) return "Unknown";
    if (known.length && percent(40)) return pick(known).name;
    const name = `F${this.nFragments++}`;
    let text = `fragment ${name} ${this.condition(type)} ${this.selections(type, depth)}`;

    if (this.fault(5)) text = pick([`${text} ${text}`, text.replace("{", `{ ...${name}`)]);
    this.fragments.push({ name, type: type.name, depth, text });
    return name;
  }

  private selection(type: gql.GraphQLObjectType, depth: number): string {
    if (this.fieldsLeft <= 0 || percent(82)) return this.field(type, depth);
    if (percent(60)) return `...${this.fragment(type, depth)} ${this.directives()}`;
    const condition = percent(50) ? this.condition(type) : "";

    return `... ${condition} ${this.directives()} ${this.selections(type, depth)}`;
  }

  private selections(type: gql.GraphQLObjectType, depth: number): string {
    const most = type.name === "Sample" ? 12 : 4;

    return `{ ${times(1 + draw(most), () => this.selection(type, depth)).join(" ")} }`;
  }

  /** Vary the blanks between tokens, and perhaps replace a token. */
  private layOut(text: string): string {
    const tokens: string[] = text.match(/"""(?:\\"""|[^])*?"""|"(?:\\.|[^"])*"|[^ "]+/g) ?? [];

    if (this.fault(50)) tokens[draw(tokens.length)] = pick(percent(60) ? STRAY_TOKENS : tokens);
    return tokens.map((it) => it + (percent(10) ? pick(IGNORED) : " ")).join("");
  }

  request(): Request {
    const kind = percent(15) ? gql.OperationTypeNode.MUTATION : gql.OperationTypeNode.QUERY;
    const body = this.selections(gql.assertObjectType(schema.getRootType(kind)), 1 + draw(6));
    const parts = this.fragments.map((it) => it.text);
    let operationName = percent(50) ? "Main" : null;

    if (this.fault(5)) this.definitions.push("$unused: Int");
    const variables = this.definitions.length ? `( ${this.definitions.join(" ")} )` : "";
    const head = `${kind} ${operationName ?? ""} ${variables}`.trim();

    parts.splice(draw(parts.length + 1), 0, head === "query" ? body : `${head} ${body}`);
    if (operationName && percent(30))
      parts.unshift('"Never runs." mutation Other { advance { id } }');
    if (this.fault(20))
      parts.push(
        pick([
          "{ __typename }",
          "query Main { __typename }",
          "fragment Unused on User { id }",
          "scalar Date",
        ]),
      );
    if (this.fault(8)) operationName = pick(["Unknown", null]);
    return { query: this.layOut(parts.join(" ")), variables: this.variables, operationName };
  }
}

export function generate(): Request {
  return new Generator().request();
}
