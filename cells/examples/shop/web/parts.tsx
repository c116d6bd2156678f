// Small parts that all views use.
import { type ReactNode, useState } from "react";

export function euros(cents: number): string {
  return (cents / 100).toLocaleString("en", { style: "currency", currency: "EUR" });
}

export function Alert({ error }: { error: unknown }) {
  return (
    <p className="error" role="alert">
      {error instanceof Error && error.message}
    </p>
  );
}

/** A form that is disabled while `onSubmit` runs, and shows its error. */
export function Form(props: { onSubmit: () => Promise<void>; children: ReactNode }) {
  const [isBusy, setIsBusy] = useState(false);
  const [error, setError] = useState<unknown>();

  async function submit() {
    setError(undefined);
    setIsBusy(true);
    await props.onSubmit().catch(setError);
    setIsBusy(false);
  }

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      <fieldset className="grid gap-3" disabled={isBusy}>
        {props.children}
        <Alert error={error} />
      </fieldset>
    </form>
  );
}
