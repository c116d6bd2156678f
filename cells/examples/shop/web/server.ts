// The page's way to the server. `cell build` generates build/web.gen from the C files.
import { HttpError, createClient } from "../build/web.gen/api";

export type { Offer, Purchase } from "../build/web.gen/api";

export interface User {
  user: string;
  name?: string;
}

/** It has a method for each route. The browser adds the cookie of the login. */
export const api = createClient();

/** Call a route of the cell auth; see cell-users(7). It throws a refusal, as `api` does. */
export async function auth(route: string, form?: Record<string, string>): Promise<Response> {
  const post = form && { method: "POST", body: new URLSearchParams(form) };
  const reply = await fetch(`/auth/${route}`, post);

  if (!reply.ok) throw new HttpError(reply.status, await reply.json().catch(() => undefined));
  return reply;
}

export function hasStatus(error: unknown, status: number): boolean {
  return error instanceof HttpError && error.status === status;
}

export function hasCode(error: unknown, code: string): boolean {
  return error instanceof HttpError && error.problem?.code === code;
}

/** Null without a login. */
export async function currentUser(): Promise<User | null> {
  try {
    return (await (await auth("me")).json()) as User;
  } catch (error) {
    if (hasStatus(error, 401)) return null;
    throw error;
  }
}
