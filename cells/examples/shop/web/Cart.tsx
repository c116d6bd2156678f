import { useState } from "react";
import { Form, euros } from "./parts";
import { type User, api, hasCode, hasStatus } from "./server";
import type { CartState } from "./useCart";

function Checkout({ cart, user, cents }: { cart: CartState; user: User; cents: number }) {
  const [address, setAddress] = useState("");
  const [method, setMethod] = useState("pm_card_visa");

  async function pay() {
    const items = cart.items.map(({ offer, pieces }) => ({
      product: offer.code,
      pieces,
      cents: offer.cents,
    }));

    try {
      await api.checkout({ customer: user.user, id: cart.id, items, address, method });
    } catch (error) {
      // A refused cart needs a new id. After any other error, it may have been sold.
      if (hasStatus(error, 400)) cart.replace(cart.items);
      if (hasCode(error, "ALREADY_EXISTS")) {
        cart.replace(cart.items);
        throw new Error("You have sent this cart with other details. Check your purchases first.", {
          cause: error,
        });
      }
      throw error;
    }
    cart.replace([]);
    location.assign("/account");
  }

  return (
    <Form onSubmit={pay}>
      <label className="hint">
        Deliver to
        <textarea
          className="field mt-1"
          required
          rows={3}
          value={address}
          onChange={(event) => setAddress(event.target.value)}
        />
      </label>
      <label className="hint">
        Pay with
        <select className="field mt-1" onChange={(event) => setMethod(event.target.value)}>
          <option value="pm_card_visa">A test card that pays</option>
          <option value="pm_card_visa_chargeDeclined">A test card that is declined</option>
        </select>
      </label>
      <button className="button mt-2">Pay {euros(cents)}</button>
    </Form>
  );
}

export function Cart({ cart, user }: { cart: CartState; user?: User | null }) {
  const cents = cart.items.reduce((sum, item) => sum + item.pieces * item.offer.cents, 0);

  return (
    <aside className="card grid gap-4 p-5">
      <h2 className="title">Your cart</h2>
      {cart.items.map(({ offer, pieces }) => (
        <div key={offer.code} className="flex items-center gap-3">
          <p className="grow font-semibold">
            {offer.name}
            <span className="hint block font-normal">{euros(offer.cents)}</span>
          </p>
          <button className="chip" aria-label="One less" onClick={() => cart.add(offer, -1)}>
            −
          </button>
          {pieces}
          <button className="chip" aria-label="One more" onClick={() => cart.add(offer, 1)}>
            +
          </button>
        </div>
      ))}
      <p className="flex justify-between border-t border-stone-200 pt-4 font-bold">
        Total <span>{euros(cents)}</span>
      </p>
      {cents > 0 && user && <Checkout cart={cart} user={user} cents={cents} />}
      {cents > 0 && !user && (
        <a className="button" href="/auth/pages/login">
          Log in to pay
        </a>
      )}
    </aside>
  );
}
