import { useEffect, useState } from "react";
import { type Line, api, cannotResume, measure, messageOf, needsLogin } from "./server";

const GAP: Line = { id: "", author: "", text: "Some lines may be missing here." };

/** The lines since the page was opened. After a lost connection, it goes on from the last id. */
function useLines() {
  const [lines, setLines] = useState<Line[]>([]);
  const [status, setStatus] = useState("Connecting…");

  async function follow(signal: AbortSignal) {
    let after = "";

    while (!signal.aborted) {
      try {
        for await (const line of api.watch({ after }, { signal })) {
          after = line.id;
          setStatus("Connected");
          if (line.text) setLines((earlier) => [...earlier, line]);
        }
      } catch (error) {
        if (needsLogin(error)) return setStatus("Logged out");
        if (after && cannotResume(error)) {
          after = "";
          setLines((earlier) => [...earlier, GAP]);
        }
      }
      setStatus("Connecting…");
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }

  useEffect(() => {
    const controller = new AbortController();

    void follow(controller.signal);
    return () => controller.abort();
  }, []);

  return { lines, status };
}

function Composer() {
  const [text, setText] = useState("");
  const [error, setError] = useState<unknown>("");
  // This is measure() of chat.c. It runs in the browser.
  const { words, charactersLeft, canSend } = measure({ text });

  async function send() {
    setText("");
    setError("");
    try {
      await api.say({ text });
    } catch (failure) {
      setText(text);
      setError(failure);
    }
  }

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        void send();
      }}
    >
      <div className="flex gap-2">
        <input
          className="min-w-0 grow rounded-lg border border-slate-300 px-3 py-2 outline-indigo-500 dark:border-slate-700"
          aria-label="Your message"
          placeholder="Write to everybody"
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        <button className="button" disabled={!canSend}>
          Send
        </button>
      </div>
      <p className="hint mt-2">
        {words} {words === 1 ? "word" : "words"}, {charactersLeft} characters left
      </p>
      <p className="error" role="alert">
        {messageOf(error)}
      </p>
    </form>
  );
}

export function Chat() {
  const { lines, status } = useLines();

  return (
    <section className="card flex h-136 flex-col gap-4">
      <div className="flex h-9 shrink-0 items-center justify-between">
        <h2 className="text-lg font-semibold">Chat</h2>
        <span className="hint" role="status">
          {status}
        </span>
      </div>
      {/* A reversed column stays scrolled to its end. */}
      <div className="flex grow flex-col-reverse overflow-y-auto" role="log" tabIndex={0}>
        <ol className="space-y-3 wrap-anywhere">
          {lines.map((line, i) => (
            <li key={i}>
              <span className="hint text-xs font-medium">{line.author}</span>
              <p className="w-fit rounded-xl bg-slate-100 px-3 py-1.5 dark:bg-slate-800">
                {line.text}
              </p>
            </li>
          ))}
        </ol>
      </div>
      <Composer />
    </section>
  );
}
