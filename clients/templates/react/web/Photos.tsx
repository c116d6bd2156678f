import { useEffect, useState } from "react";
import { type Photo, api, messageOf, request } from "./server";

function Thumbnail({ photo }: { photo: Photo }) {
  const [hasFailed, setHasFailed] = useState(false);

  return (
    <a
      href={photo.url}
      className="block aspect-square overflow-hidden rounded-xl bg-slate-100 dark:bg-slate-800"
    >
      {hasFailed ? (
        <p className="hint p-4">
          No thumbnail. The file is damaged, or the server lacks the cell “image”.
        </p>
      ) : (
        <img
          className="size-full object-cover transition hover:scale-105"
          src={photo.thumbnailUrl}
          alt="Open in full size"
          onError={() => setHasFailed(true)}
        />
      )}
    </a>
  );
}

export function Photos() {
  const [photos, setPhotos] = useState<Photo[]>();
  const [isBusy, setIsBusy] = useState(false);
  const [error, setError] = useState<unknown>("");

  function refresh() {
    api.listPhotos().then((list) => setPhotos(list.photos), setError);
  }

  async function upload(input: HTMLInputElement) {
    setError("");
    setIsBusy(true);
    try {
      for (const file of input.files ?? []) {
        const { url } = await api.beginUpload();

        await request("PUT", url, file);
      }
    } catch (failure) {
      setError(failure);
    }
    input.value = "";
    setIsBusy(false);
    refresh();
  }

  useEffect(refresh, []);

  return (
    <section className="card">
      <div className="flex h-9 items-center justify-between">
        <h2 className="text-lg font-semibold">Your photos</h2>
        <label className="button">
          {isBusy ? "Uploading…" : "Add photos"}
          <input
            className="sr-only"
            type="file"
            accept="image/*"
            multiple
            disabled={isBusy}
            onChange={(event) => void upload(event.target)}
          />
        </label>
      </div>
      <p className="error" role="alert">
        {messageOf(error)}
      </p>
      {photos?.length === 0 && <p className="hint py-32 text-center">You have no photos yet.</p>}
      <div className="mt-5 grid grid-cols-2 gap-3 sm:grid-cols-3">
        {photos?.map((photo) => (
          <Thumbnail key={photo.name} photo={photo} />
        ))}
      </div>
    </section>
  );
}
