import { useState } from "react";
import type { Offer } from "./server";

interface Contents {
  /** The server sells a cart with this id once, however often it is sent. */
  id: string;
  items: { offer: Offer; pieces: number }[];
}

function load(): Contents {
  const stored = localStorage.getItem("cart");

  return stored ? (JSON.parse(stored) as Contents) : { id: "", items: [] };
}

/** The browser stores the cart, so it outlasts a sign-up. */
export function useCart() {
  const [{ id, items }, setContents] = useState(load);

  function replace(next: Contents["items"]) {
    const contents = { id: crypto.getRandomValues(new Uint16Array(3)).join("-"), items: next };

    localStorage.setItem("cart", JSON.stringify(contents));
    setContents(contents);
  }

  function add(offer: Offer, pieces: number) {
    const byCode = new Map(items.map((item) => [item.offer.code, item]));

    byCode.set(offer.code, { offer, pieces: pieces + (byCode.get(offer.code)?.pieces ?? 0) });
    replace([...byCode.values()].filter((item) => item.pieces > 0));
  }

  return { id, items, add, replace };
}

export type CartState = ReturnType<typeof useCart>;
