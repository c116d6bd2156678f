// Runs the commands that the page shows now, again and again, and keeps their last answers.

/** @typedef {Record<string, string | undefined>} Values */
/** @typedef {{ docs: unknown[], error: string }} Answer */
/** @typedef {Answer & { at: number }} Latest */
/** @typedef {Latest & { name: string, values: Values, due: number, every: number, wanted: boolean }} Query */

// A browser has six connections. The views that run for each node or cell leave some free.
/** @type {Record<string, number | undefined>} */
const POLLS_MAX = { metrics: 3, describe: 1 };
/** @type {Map<string, Query>} */
const queries = new Map();
/** @type {Set<Query>} */
const running = new Set();

/** Run a view once. @param {string} name @param {Values} values @returns {Promise<Answer>} */
export async function run(name, values) {
  try {
    const headers = { "Cell-Key": sessionStorage.getItem("key") ?? "" };
    const reply = await fetch(`/${name}`, {
      method: "POST",
      headers,
      body: JSON.stringify(values),
    });
    // Integers of 16 digits become strings: a number would round them.
    const body = (await reply.text()).replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (word) =>
      /^-?\d{16,}$/.test(word) ? `"${word}"` : word,
    );
    const lines = body.split("\n");
    if (reply.ok) lines.pop();
    const docs = lines.filter(Boolean).map((line) => /** @type {unknown} */ (JSON.parse(line)));
    const head = /** @type {{ exit?: number, cut?: boolean, error?: string, detail?: string }} */ (
      docs[0]
    );
    if (head.cut)
      return { docs: docs.slice(1), error: "The command reached its limit of 10 s or 8 MiB." };
    const error = head.detail ?? (head.exit ? (head.error ?? "").trim() : "");
    return { docs: name ? docs.slice(1) : docs, error };
  } catch {
    return { docs: [], error: "cell dashboard does not answer." };
  }
}

/** The last answer of a view, which runs again every EVERY seconds while a page asks for it.
 * @param {string} name @param {Values} values @param {number} every @returns {Latest} */
export function ask(name, values = {}, every = 1) {
  const id = JSON.stringify([name, values]);
  const query = queries.get(id) ?? {
    name,
    values,
    every,
    docs: [],
    error: "",
    at: 0,
    due: 0,
    wanted: true,
  };
  queries.set(id, Object.assign(query, { wanted: true, every }));
  return query;
}

/** Forget what the last drawing did not ask for, and start what is due. @param {() => void} onAnswer */
export function poll(onAnswer) {
  for (const [id, query] of [...queries].sort((a, b) => a[1].due - b[1].due)) {
    const isRunning = (/** @type {Query} */ it) => it.name === query.name;
    const hasRoom = [...running].filter(isRunning).length < (POLLS_MAX[query.name] ?? Infinity);
    if (!query.wanted) queries.delete(id);
    else if (query.due <= Date.now() && hasRoom) {
      running.add(query);
      query.due = Infinity;
      void run(query.name, query.values).then(({ docs, error }) => {
        running.delete(query);
        if (docs.length || !error) Object.assign(query, { docs, at: Date.now() });
        Object.assign(query, { error, due: Date.now() + query.every * 1000 });
        onAnswer();
      });
    }
    query.wanted = false;
  }
}
