// The door under test. The environment has its address, as DOOR.
import type { FormattedExecutionResult } from "graphql";

export const door = process.env.DOOR ?? "";
export const url = `${door}/graphql`;

export interface Request {
  query: string;
  variables?: Record<string, unknown>;
  operationName?: string | null;
}

export async function post<Data>(request: Request): Promise<FormattedExecutionResult<Data>> {
  const response = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json", accept: "application/graphql-response+json" },
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(60_000),
  });

  if (response.status >= 500) throw new Error(`${response.status} for ${JSON.stringify(request)}`);
  return (await response.json()) as FormattedExecutionResult<Data>;
}

interface Result {
  data?: unknown;
  errors?: readonly { path?: readonly (string | number)[] | undefined }[] | undefined;
}

/** The parts of a result that two servers must share. The order of the data's keys counts. */
export function outcome({ data, errors }: Result) {
  if (data === undefined) return { isRefused: Boolean(errors?.length) };
  return { data: JSON.stringify(data), paths: errors?.map((it) => JSON.stringify(it.path)).sort() };
}
