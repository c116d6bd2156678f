// The search box. The index is a script, because a page from a file may not fetch anything.
"use strict";

/** @typedef {[page: string, id: string, heading: string, text: string]} Section */

(() => {
  const SHOWN_MAX = 30;
  const AROUND = 70;
  const box = /** @type {HTMLInputElement} */ (document.querySelector("header input"));
  const list = /** @type {HTMLElement} */ (document.querySelector("#results"));
  /** @type {Section[] | undefined} */
  let sections;

  /** @param {string} html @returns {string} */
  function decode(html) {
    const area = document.createElement("textarea");
    area.innerHTML = html;
    return area.value.replaceAll("\u00a0", " ");
  }

  /**
   * 0 unless the section has all words. A page's name counts most, then a heading.
   * @param {Section} section @param {string[]} words @returns {number}
   */
  function score([page, id, heading, text], words) {
    const lower = text.toLowerCase();
    const phrase = words.join(" ");
    let sum = words.length > 1 && lower.includes(phrase) ? 10 : 0;
    for (const word of words) {
      const points =
        (page.includes(word) ? 10 : 0) +
        (heading.toLowerCase().includes(word) ? 8 : 0) +
        Math.min(lower.split(word).length - 1, 5);
      if (!points) return 0;
      sum += points;
    }
    const name = page.slice(0, -2).replaceAll("-", " ");
    const isNamed = [name, name.replace("cell ", "")].includes(phrase.replaceAll("-", " "));
    if (id === "NAME") return sum + (isNamed ? 100 : 8);
    return id === "SEE_ALSO" ? 0 : sum;
  }

  /** @param {Section} section @param {string[]} words @returns {HTMLElement} */
  function result([page, id, heading, text], words) {
    const item = document.createElement("li");
    const link = item.appendChild(document.createElement("a"));
    const excerpt = item.appendChild(document.createElement("p"));
    const lower = text.toLowerCase();
    const word = [words.join(" "), ...words].find((one) => lower.includes(one)) ?? "";
    const at = lower.indexOf(word);
    const end = at + word.length;
    const mark = document.createElement("mark");
    link.href = `${page}.html#${id}`;
    link.textContent = page.replace(/\.(\d)$/, "($1)") + (id === "NAME" ? "" : `: ${heading}`);
    mark.textContent = text.slice(at, end);
    excerpt.append(at > AROUND ? "…" : "", text.slice(Math.max(at - AROUND, 0), at), mark);
    excerpt.append(text.slice(end, end + AROUND), text.length > end + AROUND ? "…" : "");
    return item;
  }

  /** @returns {void} */
  function show() {
    const words = box.value.toLowerCase().split(/\s+/).filter(Boolean);
    list.hidden = !sections || !words.length;
    if (!sections) return;
    const items = sections
      .map((section) => ({ section, points: score(section, words) }))
      .filter(({ points }) => points)
      .sort((a, b) => b.points - a.points)
      .slice(0, SHOWN_MAX)
      .map(({ section }) => result(section, words));
    list.replaceChildren(...(items.length ? items : ["No section has all of these words."]));
  }

  /** @returns {void} */
  function load() {
    const script = document.head.appendChild(document.createElement("script"));
    script.onload = () => {
      /** @type {unknown} */
      const index = Reflect.get(globalThis, "sections");
      sections = /** @type {Section[]} */ (index).map(([page, id, heading, text]) => [
        page,
        id,
        decode(heading),
        decode(text),
      ]);
      show();
    };
    script.src = "sections.js";
  }

  box.addEventListener("focus", load, { once: true });
  box.addEventListener("input", show);
  box.addEventListener("keydown", (event) => {
    if (event.key === "Enter") list.querySelector("a")?.click();
  });
  list.addEventListener("click", () => (list.hidden = true));
})();
