// Calls `once`, `get`, `resolve` or `unresolved` for each line of standard input. workers.py describes the lines.

import { createInterface } from "node:readline";
import { once, type Pool, resolve, unresolved } from "./once.ts";

type Job = {
  id?: string;
  outcome?: "completed" | "failed";
  options?: { version: string };
  url?: string;
  args: { amountCents: number };
  material?: "amountCents"[] | null;
  hasKeys: boolean | null;
  marks?: { final?: boolean; running?: boolean };
};

let database: string | Pool = process.argv[2]!;
if (process.argv[3] === "pool") {
  const pg = await import("pg");
  database = new pg.Pool({ connectionString: database }).on("error", () => undefined);
}

async function run({ id, outcome, options, url, args, material, hasKeys, marks }: Job): Promise<unknown> {
  if (id === undefined) return unresolved({ database });
  if (outcome) return resolve(id, outcome, "", { ...options, database });
  // Earlier releases have no `get` or `NotSentError`, so those are not imported above.
  if (!url) return (await (await import("./once.ts")).get(id, { database })) ?? null;
  const send = async (key: string, pinned: object) => {
    if (url === "not sent") throw new (await import("./once.ts")).NotSentError();
    const request = { method: "POST", headers: { "Idempotency-Key": key }, body: JSON.stringify(pinned) };
    const response = await fetch(`${url}/${id}`, request);
    return { status: response.status, body: await response.text(), ...marks };
  };
  const lifetime = hasKeys === null ? {} : { keyLifetimeMs: hasKeys ? Infinity : 0 };
  const fixed = material === null ? {} : { material: material ?? ["amountCents" as const] };
  return once(id, args, send, { ...fixed, attempts: 1, ...lifetime, database });
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(JSON.stringify(await run(JSON.parse(line) as Job).catch((error: unknown) => ({ error: String(error) }))));
}
