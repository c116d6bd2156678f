// The page's way to the server. `cell build` generates build/web.gen from the C files.
import { HttpError, createClient } from "../build/web.gen/api";

export type { Line, Photo } from "../build/web.gen/api";
export { measure } from "../build/web.gen/wasm";

export interface User {
  user: string;
  name?: string;
}

/** It has a method for each route. The browser adds the cookie of the login. */
export const api = createClient();

/** For the routes of other cells. It throws a refusal, as `api` does. */
export async function request(method: string, url: string, body?: Blob): Promise<Response> {
  const reply = await fetch(url, { method, body });

  if (!reply.ok) throw new HttpError(reply.status, await reply.json().catch(() => undefined));
  return reply;
}

export function needsLogin(error: unknown): boolean {
  return error instanceof HttpError && error.status === 401;
}

/** The server no longer has all events after the id that it was given. */
export function cannotResume(error: unknown): boolean {
  return error instanceof HttpError && error.status === 400;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Null without a login. */
export async function currentUser(): Promise<User | null> {
  try {
    const reply = await request("GET", "/auth/me");

    return (await reply.json()) as User;
  } catch (error) {
    if (needsLogin(error)) return null;
    throw error;
  }
}
