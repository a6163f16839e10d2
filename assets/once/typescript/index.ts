// The entry point of the package. It is once.ts without the default database, which a redeploy would erase.

import * as base from "./once.js";

export * from "./once.js";

/** Calls `send(key, args)` with the operation's pinned key and arguments, and retries it. */
export async function once<Args extends object>(
  operationId: string | number,
  args: Args,
  send: (key: string, args: Args) => base.Reply | Promise<base.Reply>,
  options: base.Options<Args> & { database: string | base.Pool },
): Promise<base.Result<Args>> {
  return base.once(operationId, args, send, requireDatabase(options));
}

/** Records a person's decision. First take the steps under "When the outcome is unknown" in the manual. */
export function resolve<Database extends string | base.Pool>(
  operationId: string | number,
  outcome: "completed" | "failed",
  note: string,
  options: { database: Database; key?: string; version?: string },
): ReturnType<typeof base.resolve<Database>> {
  return base.resolve(operationId, outcome, note, requireDatabase(options));
}

/** Reads an operation, or returns undefined if it has no record. With PostgreSQL, it returns a promise. */
export function get<Database extends string | base.Pool>(
  operationId: string | number,
  options: { database: Database },
): ReturnType<typeof base.get<Database>> {
  return base.get(operationId, requireDatabase(options));
}

/** The operations that need a person, oldest first. With PostgreSQL, it returns a promise. */
export function unresolved<Database extends string | base.Pool>(options: {
  database: Database;
}): ReturnType<typeof base.unresolved<Database>> {
  return base.unresolved(requireDatabase(options));
}

function requireDatabase<Options extends { database: unknown }>(options: Options | undefined): Options {
  if (options?.database) return options;
  throw new TypeError("retryscope-once requires `database`: pass a file that survives a redeploy, a URL or a pool");
}
