// The cost of a call of `once`, as a ratio to two bare commits on the same database: node once.mts SOLUTION_DIR URL.
//
// SOLUTION_DIR holds the starter's once.ts, with pg installed. The method is that of once.py.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { DatabaseSync } from "node:sqlite";

const ROUNDS = 300;
const ARGS = { customer: "acme", amountCents: 4900 };

const [solution, url] = process.argv.slice(2);
assert.ok(solution && url, "Usage: node once.mts SOLUTION_DIR URL");
const load = createRequire(resolve(solution, "once.ts"));
const { once } = load("./once.ts") as { once: (...args: unknown[]) => Promise<{ outcome: string }> };
const { Pool } = load("pg") as typeof import("pg");

async function milliseconds(work: (id: string) => Promise<void>): Promise<number> {
  const start = performance.now();
  await work(randomUUID());
  return performance.now() - start;
}

async function compare(name: string, database: unknown, execute: (sql: string) => unknown): Promise<void> {
  const call = async (id: string) => {
    assert.equal((await once(id, ARGS, () => ({ status: 201 }), { database })).outcome, "completed");
  };
  const commitTwice = async (id: string) => {
    await execute(`INSERT INTO once_benchmark VALUES ('${id}', 'sending')`);
    await execute(`UPDATE once_benchmark SET state = 'completed' WHERE id = '${id}'`);
  };
  await execute("CREATE TABLE IF NOT EXISTS once_benchmark (id text PRIMARY KEY, state text)");
  const calls: number[] = [];
  const commits: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    calls.push(await milliseconds(call));
    commits.push(await milliseconds(commitTwice));
  }
  const median = (samples: number[]) => samples.sort((a, b) => a - b)[ROUNDS / 2]!;
  const [ours, bare] = [median(calls), median(commits)];
  console.log(`${name}: ${(ours / bare).toFixed(1)} times (${ours.toFixed(2)} ms, against ${bare.toFixed(2)} ms)`);
}

const folder = mkdtempSync(join(tmpdir(), "once-"));
const db = new DatabaseSync(join(folder, "once.db"));
db.exec("PRAGMA synchronous = EXTRA");
await compare("SQLite", join(folder, "once.db"), (sql) => db.exec(sql));
db.close();
rmSync(folder, { recursive: true });

const pool = new Pool({ connectionString: url });
const client = await pool.connect();
await client.query("SET synchronous_commit = on");
await compare("PostgreSQL, pool", pool, (sql) => client.query(sql));
await compare("PostgreSQL, URL", url, (sql) => client.query(sql));
client.release();
await pool.end();
