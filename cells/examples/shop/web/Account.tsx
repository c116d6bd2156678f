import { useEffect, useState } from "react";
import { Alert, Form, euros } from "./parts";
import { type Purchase, type User, api, auth } from "./server";

const STATES: Record<string, string> = {
  RESERVED: "Waiting for the payment",
  PAID: "Paid",
  CANCELLED: "Cancelled",
};

function Order({ purchase }: { purchase: Purchase }) {
  return (
    <article className="card grid gap-1 p-5">
      <h2 className="mb-2 flex items-center gap-3 font-bold">
        Order {purchase.id}
        <span className="chip mr-auto">{STATES[purchase.state]}</span>
        {euros(purchase.cents)}
      </h2>
      {purchase.lines.map((line, i) => (
        <p key={i}>
          {line.pieces} × {line.name}
        </p>
      ))}
      <p className="hint mt-2 wrap-anywhere whitespace-pre-line">{purchase.address}</p>
    </article>
  );
}

function Privacy({ user }: { user: User }) {
  const [password, setPassword] = useState("");

  async function forget() {
    // A wrong password fails here, before anything is lost.
    await auth("login", { username: user.user, password });
    await api.forgetMe({ id: user.user });
    await auth("remove", { password });
    location.assign("/");
  }

  return (
    <aside className="card grid gap-3 p-5">
      <h2 className="title">Your data</h2>
      <a
        className="button"
        href={`/api/customers/${encodeURIComponent(user.user)}`}
        download="my-data.json"
      >
        Download my data
      </a>
      <p className="hint mt-4">
        We can erase your account, name and addresses. Your orders stay in our books without them.
        You cannot undo this.
      </p>
      <Form onSubmit={forget}>
        <input
          className="field"
          type="password"
          required
          aria-label="Your password"
          placeholder="Your password"
          value={password}
          onChange={(event) => setPassword(event.target.value)}
        />
        <button className="button bg-red-800">Forget me</button>
      </Form>
    </aside>
  );
}

export function Account({ user }: { user: User }) {
  const [purchases, setPurchases] = useState<Purchase[]>();
  const [error, setError] = useState<unknown>();

  useEffect(() => {
    api.myPurchases({ id: user.user }).then((history) => setPurchases(history.purchases), setError);
  }, [user]);

  return (
    <>
      <section className="grid gap-4">
        <h1 className="title text-3xl wrap-anywhere">Hello, {user.name || "tea lover"}</h1>
        <Alert error={error} />
        {purchases?.length === 0 && <p className="hint">You have no orders yet.</p>}
        {purchases?.map((purchase) => (
          <Order key={purchase.id} purchase={purchase} />
        ))}
      </section>
      <Privacy user={user} />
    </>
  );
}
