// Elements, tables and figures. Strings only ever become text nodes.

/** @typedef {{ tag: string, props: Record<string, unknown>, kids: (Part | string)[] }} Part */
/** @typedef {Part | string | false | undefined | Kids} Kid */
/** @typedef {Kid[]} Kids */

const SVG = new Set(["svg", "g", "path", "rect", "text", "tspan", "circle"]);
/** @type {WeakMap<Node, Part>} */
const drawn = new WeakMap();

/** Describe an element. TAG may end in ".class".
 * @param {string} tag @param {Record<string, unknown>} props @param {Kids} kids @returns {Part} */
export function h(tag, props, ...kids) {
  const [name = "", ...classes] = tag.split(".");
  const flat = /** @type {unknown[]} */ (kids).flat(9).filter(Boolean);
  return {
    tag: name,
    props: { class: classes.join(" ") || undefined, ...props },
    kids: /** @type {(Part | string)[]} */ (flat),
  };
}

/** Change PARENT's children as little as possible, so that focus and selection stay.
 * @param {Element} parent @param {(Part | string)[]} kids */
export function patch(parent, kids) {
  kids.forEach((kid, i) => {
    const old = parent.childNodes.item(i);
    const before = i < parent.childNodes.length ? drawn.get(old) : undefined;
    const put = (/** @type {Node} */ node) =>
      i < parent.childNodes.length ? parent.replaceChild(node, old) : parent.appendChild(node);
    if (typeof kid === "string") {
      if (!(old instanceof Text) || old.data !== kid) put(new Text(kid));
      return;
    }
    const stays = before?.tag === kid.tag && before.props["id"] === kid.props["id"];
    const isSvg = SVG.has(kid.tag) || (kid.tag === "a" && parent instanceof SVGElement);
    const space = `http://www.w3.org/${isSvg ? "2000/svg" : "1999/xhtml"}`;
    if (!stays) put(document.createElementNS(space, kid.tag));
    const node = /** @type {Element} */ (parent.childNodes.item(i));
    const had = stays ? before.props : {};
    for (const name of Object.keys({ ...had, ...kid.props })) {
      const value = kid.props[name];
      if (value === had[name]) continue;
      if (name.startsWith("on")) Reflect.set(node, name, value);
      else if (value === undefined || value === false) node.removeAttribute(name);
      else node.setAttribute(name, text(value));
    }
    drawn.set(node, kid);
    patch(node, kid.kids);
  });
  while (parent.childNodes.length > kids.length) parent.lastChild?.remove();
}

/** @param {unknown} value @returns {string} */
export function text(value) {
  return typeof value === "string" ? value : value === undefined ? "" : JSON.stringify(value);
}

/** A figure that is not known is a dash, never 0.
 * @param {number} n @param {number} step @param {string[]} units @returns {string} */
function scaled(n, step, units) {
  if (!Number.isFinite(n)) return "–";
  if (n >= step && units.length > 1) return scaled(n / step, step, units.slice(1));
  return `${Number(n.toFixed(n < 10 ? 1 : 0))}${units[0] ?? ""}`;
}
export const rate = (/** @type {number} */ n) => scaled(n, 1000, ["/s", "k/s", "M/s"]);
export const time = (/** @type {number} */ s) => scaled(s * 1e6, 1000, [" µs", " ms", " s"]);
export const size = (/** @type {number} */ n) => scaled(n, 1024, [" B", " KiB", " MiB", " GiB"]);
export const percent = (/** @type {number} */ n) => scaled(n * 100, 1, [" %"]);

// Amounts are in Stripe's minor units. These currencies have other than two decimals there.
const NO_DECIMALS = /^(bif|clp|djf|gnf|jpy|kmf|krw|mga|pyg|rwf|vnd|vuv|xaf|xof|xpf)$/i;
const THREE_DECIMALS = /^(bhd|jod|kwd|omr|tnd)$/i;

/** "59.40 EUR" for 5940 and "eur". @param {unknown} amount @param {string} currency */
export function money(amount, currency) {
  const decimals = NO_DECIMALS.test(currency) ? 0 : THREE_DECIMALS.test(currency) ? 3 : 2;
  const [, sign, digits = ""] = /^(-?)(.*)$/.exec(text(amount)) ?? [];
  const all = digits.padStart(decimals + 1, "0");
  const number = decimals ? `${all.slice(0, -decimals)}.${all.slice(-decimals)}` : all;
  return `${sign}${number} ${currency.toUpperCase()}`;
}

/** "2027-01-04 12:19:37", in the browser's time zone. @param {Date} at */
export function dated(at) {
  const local = new Date(at.getTime() - at.getTimezoneOffset() * 60_000);
  return Number.isNaN(local.getTime()) ? "" : local.toISOString().slice(0, 19).replace("T", " ");
}

/** The address of a page. @param {string[]} parts */
export const to = (...parts) => `#/${parts.map(encodeURIComponent).join("/")}`;

/** @param {string} state */
export function badge(state) {
  const isGood =
    /^(ok|[123]\d\d|ready|running|active|alive|leader|follower|done|sent|mailbox|succeeded|as wanted|info)$/i.test(
      state,
    );
  return h(
    `span.badge.${isGood ? "good" : /^(bad|fail|dead|err)/.test(state) ? "bad" : "warn"}`,
    {},
    state,
  );
}

/** @param {string} title @param {Kids} kids */
export const card = (title, ...kids) => h("section.card", {}, h("h2", {}, title), kids);
/** @param {string} label @param {Kids} kids */
export const scroller = (label, ...kids) =>
  h("div.scroll", { tabindex: 0, role: "group", "aria-label": label }, kids);

/** @param {string[]} titles @param {Kid[][]} rows */
export function table(titles, rows) {
  if (!rows.length) return h("p.dim", {}, "Nothing to show.");
  const head = h(
    "tr",
    {},
    titles.map((title) => h("th", { scope: "col" }, title)),
  );
  const body = rows.map((row) =>
    h(
      "tr",
      {},
      row.map((cell) => h("td", {}, cell)),
    ),
  );
  return scroller("Table", h("table", {}, h("thead", {}, head), h("tbody", {}, body)));
}
