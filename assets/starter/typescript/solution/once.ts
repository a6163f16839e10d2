// Pin the key: send a write once per operation, across retries, restarts and hosts. Copy this file into your project.
//
//   const operation = await once(`charge:${invoice.id}`, args, send, { material: ["customer", "amountCents"] });
//   if (operation.outcome === "unknown") {
//     // Stop and tell a person, who looks up operation.key at the service and calls resolve().
//   }
//
// `send` must make exactly one request. Turn off your SDK's own retries, which hide attempts, and follow no redirect.
//
// Review the three parts separately. The rules decide everything, and use no clock, database or network. The calls do
// what the rules say. The storage applies a rule to one record at a time, and commits before anything is sent.

import { randomInt, randomUUID } from "node:crypto";
import path from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, isDeepStrictEqual } from "node:util";

const POSTGRES_TABLE = "public.once_operations";
const ATTEMPTS = 4;
// Keep this below the time for which the service retains keys. After that, a retry is a new write.
const KEY_LIFETIME_MS = 23 * 3_600_000;
/** The statuses with which most services reject a request before any effect. Pass those of your API as `rejections`. */
export const REJECTIONS: readonly number[] = [400, 401, 402, 403, 404, 405, 413, 415, 422];
const RATE_LIMITED = 429;
const PAUSE_MAX_MS = 60_000;
// How long a request may be in flight before other calls stop waiting for it. Keep this above the timeout in `send`.
const IN_FLIGHT_MAX_MS = 30_000;

// Part 1: the rules

/** What a caller is told in each state. `failed` means that nothing took effect, `unknown` that a person decides. */
export const OUTCOMES = {
  ready: "failed", // The key is pinned, nothing has taken effect, and the key may be sent.
  sending: "unknown", // An attempt has no result yet, or its worker died.
  unknown: "unknown", // An attempt may have taken effect.
  completed: "completed", // The write took effect.
  failed: "failed", // Nothing has taken effect, and the key is never sent again.
} as const;
export type State = keyof typeof OUTCOMES;

/** The service's response. `body` is text, or a value that JSON can hold. */
export type Reply = { status: number; body?: unknown; retryAfterMs?: number };

/** The stored record. */
export type Operation<Args = object> = {
  id: string;
  key: string;
  args: Args;
  state: State;
  outcome: "completed" | "failed" | "unknown";
  /** The response to the last attempt. */
  response?: Reply;
  /** An explanation for people. No rule reads it. */
  reason: string;
  /** Attempts that may have taken effect. */
  openAttempts: number;
  /** When the first of those was sent, in milliseconds since the epoch on the database's clock. */
  openedAt: number;
};

/** The call contradicts the stored operation, which stays as it is. */
export class ConflictError extends Error {
  override name = "ConflictError";
}

/** Throw this from `send` only if the request cannot have reached the service, as after a refused connection. */
export class NotSentError extends Error {
  override name = "NotSentError";
}

/** What one call of `once` asks for. */
export type Call = {
  id: string;
  args: object;
  material?: readonly string[];
  keyLifetimeMs: number;
  rejections: readonly number[];
};
/** A call wants to make an attempt. It has sent or waited for `knownKey`, and pins `newKey` if it needs one. */
type Start = { kind: "start"; call: Call; knownKey?: string; newKey: string };
/** An attempt that sent the record `sent` has ended. */
type Finish = { kind: "finish"; call: Call; sent: Operation; response?: Reply; isNotSent?: boolean; reason: string };
/** A person has looked the key up at the service. */
type Resolve = { kind: "resolve"; id: string; key?: string; outcome: "completed" | "failed"; note: string };
export type Event = Start | Finish | Resolve;
export type Decision = { operation: Operation; action: "send" | "wait" | "retry" | "return" | "replay" | "escalate" };

/** Returns the next record and what to do, or throws ConflictError. It changes none of its arguments. */
export function decide(stored: Operation | undefined, event: Event, nowMs: number): Decision {
  if (event.kind === "start") return start(stored, event, nowMs);
  if (event.kind === "finish") return finish(stored ?? event.sent, event);
  return { operation: settle(stored, event), action: "return" };
}

function start(stored: Operation | undefined, event: Start, nowMs: number): Decision {
  const { call } = event;
  if (!stored || needsNewKey(stored, event)) {
    const unsent = { state: "ready", outcome: OUTCOMES.ready, reason: "", openAttempts: 0, openedAt: 0 } as const;
    stored = { id: call.id, key: event.newKey, args: call.args, ...unsent };
  }
  requireSameWrite(stored, call);
  if (stored.state === "completed" || stored.state === "failed") return { operation: stored, action: "replay" };
  const ageMs = Math.abs(nowMs - stored.openedAt);
  if (stored.state === "ready") {
    stored = { ...stored, openedAt: nowMs };
  } else if (!(ageMs < call.keyLifetimeMs)) {
    // An attempt may have taken effect, and the service would not recognise a retry. Waiting never allows one.
    return { operation: stored, action: stored.state === "sending" && ageMs < IN_FLIGHT_MAX_MS ? "wait" : "escalate" };
  }
  const operation = { ...enter(stored, "sending", "no response yet"), openAttempts: stored.openAttempts + 1 };
  return { operation, action: "send" };
}

/** Under the old key, the service may replay its rejection, or refuse corrected arguments. */
function needsNewKey(stored: Operation, { call, knownKey }: Start): boolean {
  if (stored.state === "failed") return stored.key !== knownKey;
  return stored.state === "ready" && changedArgument(stored, call) !== undefined;
}

function finish(stored: Operation, { call, sent, response, isNotSent, reason }: Finish): Decision {
  const status = response?.status ?? 0;
  if (status >= 200 && status < 300 && stored.state !== "completed") {
    return { operation: enter(sent, "completed", reason, response), action: "return" };
  }
  requireSameWrite(stored, call);
  if (stored.state === "completed" || stored.state === "failed") return { operation: stored, action: "replay" };
  if (stored.key !== sent.key) return { operation: stored, action: "return" };

  const hasKeys = call.keyLifetimeMs > 0;
  const isTemporary = status === RATE_LIMITED || isNotSent;
  // A 429 may answer an SDK's hidden retry, so by default it is trusted only if there is no other way to retry.
  const isRejected = call.rejections.includes(status) || (status === RATE_LIMITED && !hasKeys);
  if (!isRejected && !isNotSent) {
    return { operation: enter(stored, "unknown", reason, response), action: hasKeys ? "retry" : "return" };
  }
  // This attempt had no effect, but that proves nothing about any other.
  const openAttempts = Math.max(0, stored.openAttempts - 1);
  const state = openAttempts ? "unknown" : isTemporary ? "ready" : "failed";
  const operation = { ...enter(stored, state, reason, response), openAttempts };
  return { operation, action: isTemporary ? "retry" : "return" };
}

function settle(stored: Operation | undefined, { id, key, outcome, note }: Resolve): Operation {
  if (!stored) throw new ConflictError(`there is no operation ${id} in this database`);
  if (key !== undefined && key !== stored.key) {
    throw new ConflictError(`operation ${id} now has key ${stored.key}, not ${key}`);
  }
  if (stored.outcome === "unknown") return { ...enter(stored, outcome, note), openAttempts: 0 };
  if (stored.outcome !== outcome) throw new ConflictError(`operation ${id} is already ${stored.outcome}`);
  return stored;
}

function enter(operation: Operation, state: State, reason: string, response?: Reply): Operation {
  return { ...operation, state, outcome: OUTCOMES[state], reason, response };
}

function changedArgument(stored: Operation, call: Call): string | undefined {
  const names = call.material ?? Object.keys({ ...stored.args, ...call.args });
  return names.find((name) => !isDeepStrictEqual(Reflect.get(stored.args, name), Reflect.get(call.args, name)));
}

function requireSameWrite(stored: Operation, call: Call): void {
  const name = changedArgument(stored, call);
  if (name === undefined) return;
  const [before, given] = [stored, call].map(({ args }) => inspect(Reflect.get(args, name)));
  throw new ConflictError(`operation ${call.id} is ${stored.outcome} with ${name} ${before}, not ${given}`);
}

// Part 2: the calls

/** `replayed` says whether another call, or a person, settled the outcome. */
export type Result<Args = object> = Operation<Args> & { replayed: boolean };

export type Storage<Database = string> = {
  /**
   * A SQLite file, a postgresql:// URL, or a pool. Default: `once.db` beside this file.
   * Every worker must use the same database, and it must survive a redeploy.
   */
  database?: Database;
};

export type Options<Args> = Storage<string | Pool> & {
  /** The arguments that must not change (default: all). Changes to the others are ignored. */
  material?: readonly (keyof Args & string)[];
  attempts?: number;
  /** How long the service retains a key. If it ignores keys, pass 0. */
  keyLifetimeMs?: number;
  /** The statuses that prove that a request had no effect. */
  rejections?: readonly number[];
};

/**
 * Calls `send(key, args)` with the operation's pinned key and arguments, and retries it.
 *
 * `operationId` names the business object and the action, such as "charge:invoice-1042". `send` makes one request
 * with a timeout, and returns a Reply for any status. If it throws anything but NotSentError, the request may have
 * taken effect.
 * Calling again is always safe: a completed operation is returned, an unknown one resumed, and a failed one restarted.
 */
export async function once<Args extends object>(
  operationId: string | number,
  args: Args,
  send: (key: string, args: Args) => Reply | Promise<Reply>,
  options: Options<Args> = {},
): Promise<Result<Args>> {
  const { attempts = ATTEMPTS, database } = options;
  const call = checkCall(operationId, args, options);
  let attempt = 0;
  let last: Operation | undefined; // The last record that this call has seen, with the result of its own attempt.
  try {
    // Each step reads the record again, because another worker may have changed it.
    for (;;) {
      const started = await apply(database, { kind: "start", call, knownKey: last?.key, newKey: randomUUID() });
      const sent = (last = started.operation);
      if (started.action === "wait") {
        await sleep(100);
        continue;
      }
      if (started.action !== "send") return toResult(started);

      attempt++;
      const { reply, ...ending } = await trySend(() => send(sent.key, structuredClone(sent.args) as Args));
      last = enter(sent, "unknown", ending.reason, reply);
      const { operation, action } = await apply(database, { kind: "finish", call, sent, ...ending });
      if (operation.response === ending.response) operation.response = reply;
      if (action !== "retry" || attempt >= attempts) return toResult({ operation, action });
      const backoffMs = randomInt(250, 500) * 2 ** (attempt - 1);
      await sleep(Math.min(Math.max(backoffMs, reply?.retryAfterMs || 0), PAUSE_MAX_MS));
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (!attempt || !last) throw new StorageError(`this call sent nothing, because ${error.message}`, { cause: error });
    const reason = `${last.reason || "the service reported success"}, and then ${error.message}`;
    return toResult({ operation: enter(last, "unknown", reason, last.response), action: "return" });
  }
}

/**
 * Records a person's decision about an unknown operation. With PostgreSQL, it returns a promise.
 * Pass the `key` that the person looked up. The decision is refused if the operation has a newer key by now.
 * After "failed", `once` starts again with a new key, so choose it only when no request can still arrive.
 */
export function resolve<Database extends string | Pool = string>(
  operationId: string | number,
  outcome: "completed" | "failed",
  note = "",
  { key, database }: Storage<Database> & { key?: string } = {},
): Returned<Database, Operation> {
  if (!["completed", "failed"].includes(outcome)) {
    throw new TypeError(`the outcome must be "completed" or "failed", not ${inspect(outcome)}`);
  }
  const id = checkId(operationId);
  const decision = apply(database, { kind: "resolve", id, key, outcome, note: note || "resolved by a person" });
  const operation = decision instanceof Promise ? decision.then((each) => each.operation) : decision.operation;
  return operation as Returned<Database, Operation>;
}

/**
 * The operations whose outcome is unknown, oldest first, including those that are running or were cut short.
 * With PostgreSQL, it returns a promise.
 */
export function unresolved<Database extends string | Pool = string>(
  { database }: Storage<Database> = {},
): Returned<Database, Operation[]> {
  const list = (rows: unknown[]) => (rows as Row[]).map(parse).sort((a, b) => a.openedAt - b.openedAt);
  const operations = isPostgres(database)
    ? inPostgres(database, "", async (client) => list((await client.query(POSTGRES.unresolved)).rows))
    : inSqlite(database, (db) => list(db.prepare(SQLITE.unresolved).all()));
  return operations as Returned<Database, Operation[]>;
}

function toResult<Args>({ operation, action }: Decision): Result<Args> {
  let { reason } = operation;
  // A successful response comes with a reason only if its body could not be stored as it was.
  if (operation.state === "completed" && operation.response && reason) {
    process.emitWarning(`operation ${operation.id} is completed, but ${reason}`);
  }
  if (action === "escalate") reason += "; not sent again, because the service may not recognise the key";
  return { ...(operation as Operation<Args>), reason, replayed: action === "replay" };
}

/** `reply` is what `send` returned, and `response` is its form that can be stored. */
type Attempt = { reply?: Reply; response?: Reply; isNotSent?: boolean; reason: string };

async function trySend(send: () => Reply | Promise<Reply>): Promise<Attempt> {
  let reply: Reply;
  try {
    reply = await send();
  } catch (error) {
    const isNotSent = error instanceof NotSentError;
    return { isNotSent, reason: `${isNotSent ? "not sent" : "no response"}: ${describe(error)}` };
  }
  if (!Number.isInteger(reply?.status)) throw new TypeError("send must return an object such as { status, body }");
  const { status, body, retryAfterMs } = reply;
  const response = { status, body: toJson(body), retryAfterMs };
  const reasons = status >= 200 && status < 300 ? [] : [`status ${status}`];
  if (!isDeepStrictEqual(response.body, body)) {
    reasons.push("JSON cannot hold the response's body, so the stored body differs from it");
  }
  return { reply: { status, body, retryAfterMs }, response, reason: reasons.join("; ") };
}

/** No body may keep an effect from being stored, so this never throws. */
function toJson(body: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(body, (_, value: unknown) => (typeof value === "bigint" ? null : value)));
  } catch {
    return undefined;
  }
}

/** `fetch` throws only "fetch failed", and has the real error in `cause`. A failed connection may have no message. */
function describe(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(describe).join(", ");
  if (!(error instanceof Error)) return inspect(error);
  return error.cause instanceof Error ? `${String(error)} (${String(error.cause)})` : String(error);
}

function checkCall<Args extends object>(operationId: unknown, given: Args, options: Options<Args>): Call {
  const { material, keyLifetimeMs = KEY_LIFETIME_MS, rejections = REJECTIONS } = options;
  const args = JSON.parse(JSON.stringify(given)) as Args;
  const missing = material?.filter((name) => !(name in args)) ?? [];
  if (missing.length) throw new TypeError(`material names arguments that are missing: ${missing.join(", ")}`);
  if (!rejections.every((status) => Number.isInteger(status) && status >= 300 && status < 600)) {
    throw new TypeError(`rejections must be statuses from 300 to 599, not ${inspect(rejections)}`);
  }
  return { id: checkId(operationId), args, material, keyLifetimeMs, rejections };
}

function checkId(operationId: unknown): string {
  if (Number.isSafeInteger(operationId) || (typeof operationId === "string" && operationId)) return String(operationId);
  throw new TypeError(`the operation ID must be a non-empty string or an integer, not ${inspect(operationId)}`);
}

// Part 3: the storage

/** A `Pool` of the package `pg`. */
export type Pool = { connect(): Promise<Client> };
type Client = {
  query(sql: string, values?: string[]): Promise<{ rows: unknown[] }>;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
  release(destroy?: boolean): void;
};
export type PostgresUrl = `postgresql://${string}` | `postgres://${string}`;
/** SQLite is synchronous, and PostgreSQL is not. Give a URL the type PostgresUrl, so that the compiler knows. */
type Returned<Database, T> = Database extends Pool | PostgresUrl ? Promise<T> : T;
/** A state, and the rest of the record as JSON. */
type Row = { state: string; record: string };

/** The database could not be reached, read or written. */
export class StorageError extends Error {
  override name = "StorageError";
}

/** The only place where a record changes. It returns after the commit, and then holds no lock or connection. */
function apply(database: string | Pool | undefined, event: Event): Decision | Promise<Decision> {
  const { id } = event.kind === "resolve" ? event : event.call;
  const change = (row: Row | undefined, nowMs: number) => {
    const stored = row?.state ? parse(row) : undefined;
    const decision = decide(stored, event, nowMs);
    const { state, ...record } = decision.operation;
    return { decision, values: decision.operation === stored ? undefined : [id, state, JSON.stringify(record)] };
  };
  if (isPostgres(database)) {
    return inPostgres(database, id, async (client) => {
      const [row] = (await client.query(POSTGRES.read, [id])).rows as [Row & { seconds: string }];
      const { decision, values } = change(row, 1000 * Number(row.seconds));
      if (values) await client.query(POSTGRES.write, values);
      return decision;
    });
  }
  return inSqlite(database, (db) => {
    const { decision, values } = change(db.prepare(SQLITE.read).get(id) as Row | undefined, Date.now());
    if (values) db.prepare(SQLITE.write).run(...values);
    return decision;
  });
}

function parse({ state, record }: Row): Operation {
  const fields = JSON.parse(record) as Operation;
  if (!Object.hasOwn(OUTCOMES, state) || fields.openAttempts === undefined) {
    throw new Error(`operation ${fields.id} was written by another language or a newer version of once`);
  }
  // Earlier versions had no name for the state `ready`.
  const isReady = state === "failed" && fields.response?.status === RATE_LIMITED;
  return { ...fields, state: isReady ? "ready" : (state as State) };
}

function isPostgres(database: string | Pool | undefined): database is PostgresUrl | Pool {
  if (typeof database !== "string") return Boolean(database);
  if (/^postgres(ql)?:\/\//.test(database)) return true;
  if (!/:\/\/|\b(host|dbname)=/.test(database)) return false;
  // As a file name, it would silently give each host its own database.
  throw new TypeError("the database must be a file, a pool, or a URL that starts with postgresql://");
}

function toStorageError(error: unknown): Error {
  if (error instanceof ConflictError) return error;
  return new StorageError(`the database of once failed: ${describe(error)}`, { cause: error });
}

// The column `outcome` holds the state. It keeps its name, so that earlier versions can share the file.
const SQLITE = {
  // BEGIN IMMEDIATE locks the whole file. There is no WAL mode: two processes that switch a new file to it at once
  // fail with "database is locked", whatever the timeout.
  begin: `PRAGMA busy_timeout = 30000; PRAGMA synchronous = EXTRA; BEGIN IMMEDIATE;
    CREATE TABLE IF NOT EXISTS operations (id TEXT PRIMARY KEY, outcome TEXT, record TEXT)`,
  read: "SELECT outcome AS state, record FROM operations WHERE id = ?",
  write: "REPLACE INTO operations VALUES (?, ?, ?)",
  unresolved: "SELECT outcome AS state, record FROM operations WHERE outcome IN ('sending', 'unknown')",
};

/** Runs `work`, which must not await, in a transaction. Each has its own connection, so any thread may call it. */
function inSqlite<T>(file: string | undefined, work: (db: DatabaseSync) => T): T {
  // Loading SQLite prints a warning, so it is not imported above.
  const sqlite = process.getBuiltinModule("node:sqlite");
  let db: DatabaseSync | undefined;
  try {
    db = new sqlite.DatabaseSync(path.resolve(file ?? path.join(import.meta.dirname, "once.db")));
    db.exec(SQLITE.begin);
    const result = work(db);
    db.exec("COMMIT");
    return result;
  } catch (error) {
    throw toStorageError(error);
  } finally {
    db?.close(); // This rolls back an unfinished transaction.
  }
}

// Every setting and lock ends with the transaction, and no statement has a name, so a pooler may share the connection.
const POSTGRES = {
  // At a stricter isolation level, a worker would not see the commit for which it waited. A commit must reach the disk
  // before a request is sent. The timeouts keep a frozen worker from blocking the others.
  begin: `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = on;
    SET LOCAL statement_timeout = '30s'; SET LOCAL idle_in_transaction_session_timeout = '15s'`,
  // A row lock would not do, because a new operation has no row.
  lock: "SELECT pg_advisory_xact_lock(hashtext('once'), hashtext($1)), to_regclass($2)::text AS found",
  // IF NOT EXISTS alone fails if two workers create the table at the same time.
  create: `SELECT pg_advisory_xact_lock(hashtext('once table'), 0);
    CREATE TABLE IF NOT EXISTS ${POSTGRES_TABLE} (id text PRIMARY KEY, state text NOT NULL, record text NOT NULL)`,
  read: `SELECT state, record, extract(epoch FROM clock_timestamp())::text AS seconds
    FROM (SELECT $1::text AS id) AS wanted LEFT JOIN ${POSTGRES_TABLE} USING (id)`,
  write: `INSERT INTO ${POSTGRES_TABLE} (id, state, record) VALUES ($1, $2, $3)
    ON CONFLICT (id) DO UPDATE SET state = excluded.state, record = excluded.record`,
  unresolved: `SELECT state, record FROM ${POSTGRES_TABLE} WHERE state IN ('sending', 'unknown')`,
};

/** Runs `work` in a transaction that locks the operation, even if it has no row yet. */
async function inPostgres<T>(database: string | Pool, id: string, work: (client: Client) => Promise<T>): Promise<T> {
  let client: Client | undefined;
  let isCommitted = false;
  try {
    client = await (typeof database === "string" ? connect(database) : database.connect());
    client.on("error", ignore);
    await client.query(POSTGRES.begin);
    const [{ found }] = (await client.query(POSTGRES.lock, [id, POSTGRES_TABLE])).rows as [{ found: string | null }];
    if (!found) await client.query(POSTGRES.create);
    const result = await work(client);
    await client.query("COMMIT");
    isCommitted = true;
    return result;
  } catch (error) {
    throw toStorageError(error);
  } finally {
    client?.release(!isCommitted); // Closing the connection rolls back an unfinished transaction.
    client?.off("error", ignore);
  }
}

/** Opens a connection that is closed when it is released. */
async function connect(connectionString: string): Promise<Client> {
  const driver = "pg"; // With a literal, a compiler or bundler would require this package even for SQLite.
  type Driver = { default: { Pool: new (options: object) => Pool & Pick<Client, "on"> } };
  const { default: pg } = (await import(driver)) as Driver;
  const pool = new pg.Pool({ connectionString, maxUses: 1, connectionTimeoutMillis: 10_000, query_timeout: 40_000 });
  pool.on("error", ignore);
  return pool.connect();
}

/** Without a listener, a broken connection would end the process. The next query reports it instead. */
function ignore(): void {}
