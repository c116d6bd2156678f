import { useEffect, useState } from "react";
import { Account } from "./Account";
import { Cart } from "./Cart";
import { Catalogue } from "./Catalogue";
import { Alert } from "./parts";
import { type User, auth, currentUser } from "./server";
import { useCart } from "./useCart";

export function App() {
  // It is undefined until the server has answered.
  const [user, setUser] = useState<User | null>();
  const [error, setError] = useState<unknown>();
  const cart = useCart();

  useEffect(() => {
    currentUser().then(setUser, setError);
  }, []);

  function logOut() {
    auth("logout", {}).then(() => location.assign("/"), setError);
  }

  return (
    <>
      <header className="bg-emerald-950 text-emerald-50">
        <nav className="mx-auto flex max-w-7xl items-center gap-5 px-6 py-4 text-sm">
          <span className="-mr-2 size-5 rounded-tl-2xl rounded-br-2xl bg-lime-300" />
          <a className="title mr-auto" href="/">
            Leaf & Kettle
          </a>
          {user && <a href="/account">My account</a>}
          {user && <button onClick={logOut}>Log out</button>}
          {/* The cell auth serves these pages. */}
          {user === null && <a href="/auth/pages/signup">Sign up</a>}
          {user === null && <a href="/auth/pages/login">Log in</a>}
        </nav>
      </header>
      <Alert error={error} />
      <main className="mx-auto grid max-w-7xl items-start gap-6 p-6 lg:grid-cols-[1fr_20rem]">
        {location.pathname === "/account" && user !== null ? (
          user && <Account user={user} />
        ) : (
          <>
            <Catalogue onAdd={(offer) => cart.add(offer, 1)} />
            <Cart cart={cart} user={user} />
          </>
        )}
      </main>
    </>
  );
}
