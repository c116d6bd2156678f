import { useEffect, useState } from "react";
import { Alert, euros } from "./parts";
import { type Offer, api } from "./server";

function Card({ offer, onAdd }: { offer: Offer; onAdd: () => void }) {
  return (
    <article className="card flex flex-col" aria-label={offer.name}>
      <img className="aspect-4/3 w-full bg-stone-100" src={offer.photoUrl} alt="" />
      <h2 className="px-4 pt-3 font-bold">{offer.name}</h2>
      <p className="hint grow px-4">{offer.description}</p>
      <p className="flex items-center justify-between px-4 py-3 font-bold">
        {euros(offer.cents)}
        <button className="chip" disabled={!offer.inStock} onClick={onAdd}>
          {offer.inStock ? "Add" : "Sold out"}
        </button>
      </p>
    </article>
  );
}

export function Catalogue({ onAdd }: { onAdd: (offer: Offer) => void }) {
  const [text, setText] = useState("");
  const [offers, setOffers] = useState<Offer[]>();
  const [error, setError] = useState<unknown>();

  useEffect(() => {
    // The reply to an earlier text may come last.
    let isCurrent = true;

    api.browse({ text }).then((catalogue) => {
      if (!isCurrent) return;
      setOffers(catalogue.offers);
      setError(undefined);
    }, setError);
    return () => {
      isCurrent = false;
    };
  }, [text]);

  return (
    <section className="grid gap-5">
      <div className="flex flex-wrap items-center justify-between gap-3">
        <h1 className="title text-3xl">Good tea, and all it needs</h1>
        <input
          className="field sm:w-72"
          type="search"
          aria-label="Search"
          placeholder="Search, even with a typo"
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
      </div>
      <Alert error={error} />
      {offers?.length === 0 && <p className="hint py-24 text-center">We found nothing.</p>}
      <div className="grid grid-cols-2 gap-4 md:grid-cols-4">
        {offers?.map((offer) => (
          <Card key={offer.code} offer={offer} onAdd={() => onAdd(offer)} />
        ))}
      </div>
    </section>
  );
}
