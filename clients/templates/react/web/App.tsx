import { useEffect, useState } from "react";
import { Chat } from "./Chat";
import { Photos } from "./Photos";
import { type User, currentUser, messageOf, request } from "./server";

/** The cell auth serves the pages behind these links. cell-signup(7) says how to replace them. */
function Welcome() {
  return (
    <section className="mx-auto max-w-2xl py-24 text-center">
      <h2 className="text-5xl font-bold tracking-tight text-balance">
        Keep your photos. Talk to your friends.
      </h2>
      <p className="hint mt-6 text-lg">All you need is an email address.</p>
      <p className="mt-10 flex items-center justify-center gap-6">
        <a className="button" href="/auth/pages/signup">
          Sign up
        </a>
        <a className="link" href="/auth/pages/login">
          Log in
        </a>
      </p>
    </section>
  );
}

export function App() {
  // It is undefined until the server has answered.
  const [user, setUser] = useState<User | null>();
  const [error, setError] = useState<unknown>("");

  useEffect(() => {
    currentUser().then(setUser, setError);
  }, []);

  function logOut() {
    request("POST", "/auth/logout").then(() => setUser(null), setError);
  }

  return (
    <div className="mx-auto max-w-6xl px-4 pb-8 sm:px-8">
      <header className="flex items-center gap-4 py-6">
        <h1 className="grow text-xl font-bold tracking-tight">@NAME@</h1>
        {user && (
          <>
            <span className="hint truncate">{user.name || user.user}</span>
            <button className="link shrink-0" onClick={logOut}>
              Log out
            </button>
          </>
        )}
      </header>
      <main>
        <p className="error" role="alert">
          {messageOf(error)}
        </p>
        {user === null && <Welcome />}
        {user && (
          <div className="grid grid-cols-1 gap-6 lg:grid-cols-[3fr_2fr]">
            <Photos />
            <Chat />
          </div>
        )}
      </main>
    </div>
  );
}
