// Calls that the compiler must accept, and some that it must reject.

import { get, type Operation, type PostgresUrl, unresolved } from "./once.ts";

export async function calls(url: PostgresUrl, text: string): Promise<unknown[]> {
  const fromFile: (Operation | undefined)[] = [get("a", { database: "records.db" })];
  // @ts-expect-error There is no default database.
  unresolved({});
  const awaited: (Operation | undefined)[] = [await get("a", { database: url }), await get("a", { database: text })];
  // @ts-expect-error The text may be a URL.
  const notAwaited: Operation | undefined = get("a", { database: text });

  // A program that keeps a file's path in a `string` needs no `await`.
  const listed: Operation[] = unresolved({ database: text });
  // @ts-expect-error A URL gives a promise.
  const listedFromUrl: Operation[] = unresolved({ database: url });
  return [fromFile, awaited, notAwaited, listed, listedFromUrl];
}
