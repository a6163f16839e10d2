// The cost of a call of `once`, and of `unresolved` in a growing table: node once.mts SOLUTION_DIR [URL].
//
// SOLUTION_DIR holds the starter's once.ts, with pg installed. The method is that of once.py.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";

const ROUNDS = 300;
const ARGS = { customer: "acme", amountCents: 4900 };
const WITH_KEYS = { keyLifetimeMs: 23 * 3_600_000 };
const TABLE_SIZES = [50_000, 500_000];
const OPEN_RECORDS = 10;
const WAITING_CALLS = 400;
const SLOW_REQUEST_MS = 9000;

type Once = {
  once: (...args: unknown[]) => Promise<{ outcome: string; replayed: boolean }>;
  resolve: (...args: unknown[]) => unknown;
  unresolved: (options: object) => unknown[] | Promise<unknown[]>;
};
/** `database` is the option of `once`. */
type Table = { database: unknown; name: string; execute: (sql: string) => unknown; drop: () => unknown };

const [solution, url] = process.argv.slice(2);
assert.ok(solution, "Usage: node once.mts SOLUTION_DIR [URL]");
const load = createRequire(resolve(solution, "once.ts"));
const { once, resolve: decide, unresolved } = load("./once.ts") as Once;

async function milliseconds(work: (id: string) => Promise<void>): Promise<number> {
  const start = performance.now();
  await work(randomUUID());
  return performance.now() - start;
}

function median(samples: number[]): number {
  return samples.sort((a, b) => a - b)[ROUNDS / 2]!;
}

async function compare(name: string, database: unknown, execute: (sql: string) => unknown): Promise<void> {
  const call = async (id: string) => {
    assert.equal((await once(id, ARGS, () => ({ status: 201 }), { ...WITH_KEYS, database })).outcome, "completed");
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
  const [ours, bare] = [median(calls), median(commits)];
  console.log(`${name}: ${(ours / bare).toFixed(1)} times (${ours.toFixed(2)} ms, against ${bare.toFixed(2)} ms)`);
}

async function timeWaiting(): Promise<void> {
  const { database, drop } = sqliteTable();
  const call = () => once("slow", ARGS, () => sleep(SLOW_REQUEST_MS, { status: 201 }), { ...WITH_KEYS, database });
  const before = process.cpuUsage();
  const elapsedMs = await milliseconds(async () => {
    const operations = await Promise.all(Array.from({ length: 1 + WAITING_CALLS }, call));
    assert.equal(operations.filter(({ replayed }) => replayed).length, WAITING_CALLS);
  });
  const { user, system } = process.cpuUsage(before);
  const usedMs = (user + system) / 1000;
  const share = `${((100 * usedMs) / elapsedMs).toFixed(0)}% of a core`;
  console.log(`${WAITING_CALLS} waiting calls: ${share}; the last returned after ${(elapsedMs / 1000).toFixed(1)} s`);
  drop();
}

async function compareListings(name: string, createTable: () => Table | Promise<Table>): Promise<void> {
  const list = ({ database }: Table) =>
    milliseconds(async () => assert.equal((await unresolved({ database })).length, OPEN_RECORDS));
  const tables: (Table & { samples: number[] })[] = [];
  let unindexed: number;
  try {
    for (const size of TABLE_SIZES) {
      tables.push({ ...(await createTable()), samples: [] });
      await fill(tables.at(-1)!, size);
    }
    for (let round = 0; round < ROUNDS; round++) {
      for (const table of tables) table.samples.push(await list(table));
    }
    await tables.at(-1)!.execute("DROP INDEX once_review_typescript");
    unindexed = await list(tables.at(-1)!); // On SQLite, this builds the index again.
  } finally {
    for (const table of tables) await table.drop();
  }
  const [small, large] = tables.map(({ samples }) => median(samples)) as [number, number];
  const times = `${large.toFixed(2)} ms, against ${small.toFixed(2)} ms`;
  console.log(`unresolved, ${name}: ${(large / small).toFixed(2)} times (${times})`);
  const seconds = (unindexed / 1000).toFixed(1);
  console.log(`  the large table without its index: ${(unindexed / large).toFixed(0)} times (${seconds} s)`);
}

/** Equal shares of the settled records were paid at once, paid after a retry, declined, and resolved by a person. */
async function fill({ database, name, execute }: Table, size: number): Promise<void> {
  const call = async (id: string, statuses: number[]) => {
    for (const status of statuses) await once(id, ARGS, () => ({ status }), { ...WITH_KEYS, attempts: 1, database });
  };
  const histories = Object.entries({ paid: [201], retried: [500, 201], declined: [402], resolved: [500] });
  for (const [id, statuses] of histories) await call(id, statuses);
  await decide("resolved", "completed", "", { database });
  const copies = size / histories.length - 1;
  await execute(`WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${copies}),
    originals (id, state, record) AS (SELECT * FROM ${name})
    INSERT INTO ${name} SELECT id || n, state, record FROM originals, numbers`);
  for (let number = 0; number < OPEN_RECORDS; number++) await call(`open:${number}`, [500]);
}

function sqliteTable(): Table {
  const folder = mkdtempSync(join(tmpdir(), "once-"));
  const database = join(folder, "once.db");
  const db = new DatabaseSync(database);
  const drop = () => {
    db.close();
    rmSync(folder, { recursive: true });
  };
  return { database, name: "operations", execute: (sql) => db.exec(sql), drop };
}

async function postgresTable(server: InstanceType<typeof Pool>): Promise<Table> {
  const name = `once_${randomUUID().replaceAll("-", "")}`;
  await server.query(`CREATE DATABASE ${name}`);
  const database = new Pool({ connectionString: new URL(`/${name}${new URL(url!).search}`, url).href });
  const drop = () => database.end().then(() => server.query(`DROP DATABASE ${name}`));
  return { database, name: "once_operations", execute: (sql) => database.query(sql), drop };
}

await timeWaiting();
if (!url) process.exit();

const file = sqliteTable();
file.execute("PRAGMA synchronous = EXTRA; PRAGMA fullfsync = ON");
await compare("SQLite", file.database, file.execute);
file.drop();

const { Pool } = load("pg") as typeof import("pg");
const pool = new Pool({ connectionString: url });
const client = await pool.connect();
await client.query("SET synchronous_commit = on");
await compare("PostgreSQL, pool", pool, (sql) => client.query(sql));
await compare("PostgreSQL, URL", url, (sql) => client.query(sql));
client.release();

await compareListings("SQLite", sqliteTable);
await compareListings("PostgreSQL", () => postgresTable(pool));
await pool.end();
